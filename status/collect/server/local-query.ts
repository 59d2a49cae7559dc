// Queries the PostgreSQL server of this node, with the agent's connection parameters.
import { readActionCall, type ActionContext } from '../../../agent/context.ts';
import { readOwnPidFile } from '../../../agent/look/files.ts';
import { buildAgentConnectionTarget } from '../../../agent/look/local-connection.ts';
import { monotonicMs } from '../../../lib/host/clock.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { findUser } from '../../../lib/host/identity.ts';
import { query, type Row } from '../../../lib/postgres/client/session.ts';
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';

/** Returns the first row of the result; undefined if no PostgreSQL server answers on this node. */
export async function queryLocalServer(sql: string, view: View, exec: Exec): Promise<Row | undefined> {
  const context = await createMonitorContext(view, exec);
  if (context === undefined) return undefined;
  const target = buildAgentConnectionTarget(context, readOwnPidFile(context));
  const [answer] = await query(target, (rows) => (rows.length === 0 ? sql : undefined));
  return answer !== undefined && 'rows' in answer ? answer.rows[0] : undefined;
}

/**
 * Returns the resource parameters, service user and deadline with which the agent would run a monitor on this node.
 * With this context, cfha connects to PostgreSQL as the agent does. Returns undefined if the service user does not
 * exist. `node`: this node's name, if known.
 */
export async function createMonitorContext(view: View, exec: Exec, node = ''): Promise<ActionContext | undefined> {
  const environment = Object.fromEntries(
    Object.entries(view.parameters).map(([name, value]) => [`OCF_RESKEY_${name}`, value]),
  );
  const names = { OCF_RESOURCE_INSTANCE: view.resource, OCF_RESKEY_CRM_meta_on_node: node };
  const { call } = await readActionCall('monitor', { ...environment, ...names }, exec);
  const user = await findUser(call.parameters.pgdba, exec);
  return user && { action: 'monitor', call, user, exec, deadline: monotonicMs() + 4000 };
}
