// Queries the primary from any node, for the plan of a command that stops or replaces it.
import type { ActionContext } from '../../../agent/context.ts';
import { readOwnPidFile } from '../../../agent/look/files.ts';
import { buildAgentConnectionTarget } from '../../../agent/look/local-connection.ts';
import { withPrimaryClient } from '../../../agent/look/primary-connection.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { findNode, findPrimaryNode, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import type { ConnectionTarget } from '../../../lib/postgres/client/session.ts';
import {
  describeUnloggedLoss,
  surveyUnloggedTables,
  type AskDatabase,
  type UnloggedTable,
} from '../../../lib/postgres/server/unlogged.ts';
import { quoteLiteral } from '../../../lib/postgres/sql/quoting.ts';
import { type AskPrimary, askForValue } from '../../../lib/postgres/transactions/open.ts';
import { createMonitorContext } from '../../../status/collect/server/local-query.ts';
import { readPrimaryTarget } from '../../../status/collect/commit/on-primary.ts';

const timeoutMs = 10_000;

/** Another node than the primary logs in as its standby does. */
export function createPrimaryQuery(view: View, exec: Exec): AskPrimary {
  let target: ConnectionTarget | undefined;
  return async (sql) => {
    target ??= await findPrimaryTarget(view, exec);
    return askForValue(target, sql);
  };
}

async function findPrimaryTarget(view: View, exec: Exec): Promise<ConnectionTarget> {
  const context = await createMonitorContext(view, exec);
  if (context === undefined) throw new OperationalError('this node has no PostgreSQL');
  return findNode(view, context.call.node) === findPrimaryNode(view)
    ? buildAgentConnectionTarget(context, readOwnPidFile(context))
    : readPrimaryTarget(context);
}

/**
 * Returns the warnings about the unlogged tables that a change of the primary empties. A standby knows their names, and
 * asks the primary for the sizes of their files.
 */
export async function findUnloggedLoss(view: View, exec: Exec): Promise<readonly string[]> {
  const context = await createMonitorContext(view, exec);
  if (context === undefined) return describeUnloggedLoss({ tables: [], failures: ['this node has no PostgreSQL'] });
  const { tables, failures } = await surveyUnloggedTables(createLocalQuery(context));
  const isMeasured = tables.every(({ bytes }) => bytes !== null);
  return describeUnloggedLoss({ tables: isMeasured ? tables : await measureOnPrimary(tables, context), failures });
}

function createLocalQuery(context: ActionContext): AskDatabase {
  const target = buildAgentConnectionTarget(context, readOwnPidFile(context));
  return (database, sql) => askForValue({ ...target, database, otherDatabase: undefined }, sql);
}

/**
 * The replication role has pg_stat_file for rewinds. Without it, or without an answer, the sizes stay unknown and every
 * table is named.
 */
async function measureOnPrimary(
  tables: readonly UnloggedTable[],
  context: ActionContext,
): Promise<readonly UnloggedTable[]> {
  const paths = tables.map(({ path }) => quoteLiteral(path)).join(', ');
  const stdout = await withPrimaryClient({ ...context, readOnly: true }, async (primary) => {
    const ask = async (input: string): Promise<string> =>
      (await primary.run([context.call.parameters.psql, '-XAtqw', '-d', 'service=database'], { input, timeoutMs }))
        .stdout;
    const able = await ask(
      "select has_function_privilege('pg_stat_file(text, boolean)', 'execute') and not pg_is_in_recovery();",
    );
    return able.trim() === 't'
      ? ask(`select path, (pg_stat_file(path, true)).size from unnest(array[${paths}]) path;`)
      : '';
  });
  const sizes = new Map([...stdout.matchAll(/^(.+)\|(\d+)$/gm)].map(([, path, bytes]) => [path, Number(bytes)]));
  return tables.map((table) => ({ ...table, bytes: sizes.get(table.path) ?? null }));
}
