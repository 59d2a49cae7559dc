// Queries the primary from any node.
import { readOwnPidFile } from '../../agent/look/files.ts';
import { buildAgentConnectionTarget } from '../../agent/look/local-connection.ts';
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';
import { findNode, findPrimaryNode, type View } from '../../lib/pacemaker/cib/region-view.ts';
import type { ConnectionTarget } from '../../lib/postgres/client/session.ts';
import { askForValue, type AskPrimary } from '../../lib/postgres/transactions/open.ts';
import { readPrimaryTarget } from '../../status/collect/commit/on-primary.ts';
import { createMonitorContext } from '../../status/collect/server/local-query.ts';

/** Another node than the primary logs in as its standby does. */
export function createPrimaryQuery(view: View, exec: Exec): AskPrimary {
  let target: ConnectionTarget | undefined;
  return async (sql) => askForValue((target ??= await findPrimaryTarget(view, exec)), sql);
}

async function findPrimaryTarget(view: View, exec: Exec): Promise<ConnectionTarget> {
  const context = await createMonitorContext(view, exec);
  if (context === undefined) throw new OperationalError('this node has no PostgreSQL');
  return findNode(view, context.call.node) === findPrimaryNode(view)
    ? buildAgentConnectionTarget(context, readOwnPidFile(context))
    : readPrimaryTarget(context);
}
