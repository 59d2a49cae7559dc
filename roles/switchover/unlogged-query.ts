// Finds, from any node, the unlogged tables that a change of the primary empties. A standby knows their names, and asks
// the primary for the sizes of their files.
import type { ActionContext } from '../../agent/context.ts';
import { readOwnPidFile } from '../../agent/look/files.ts';
import { buildAgentConnectionTarget } from '../../agent/look/local-connection.ts';
import { withPrimaryClient } from '../../agent/look/primary-connection.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import type { View } from '../../lib/pacemaker/cib/region-view.ts';
import {
  describeUnloggedLoss,
  surveyUnloggedTables,
  type AskDatabase,
  type UnloggedTable,
} from '../../lib/postgres/server/unlogged.ts';
import { quoteLiteral } from '../../lib/postgres/sql/quoting.ts';
import { askForValue } from '../../lib/postgres/transactions/open.ts';
import { createMonitorContext } from '../../status/collect/server/local-query.ts';
import type { RegionCommand } from '../region-command.ts';

const timeoutMs = 10_000;

/** Returns the command with a plan that also has the `lines` of `findUnloggedLoss`. */
export function warnAboutUnloggedTables(command: RegionCommand, lines: readonly string[]): RegionCommand {
  return {
    ...command,
    plan: (view) => {
      const plan = command.plan(view);
      return 'plan' in plan && lines.length > 0 ? { ...plan, plan: [...plan.plan, ...lines], loses: true } : plan;
    },
    next: (view, progress) => command.next(view, { ...progress, emptiesUnlogged: lines.length > 0 }),
  };
}

/** Returns the warnings about unlogged tables; none if the command would not replace a running primary. */
export async function findUnloggedLoss(
  command: RegionCommand,
  read: () => Promise<View>,
  exec: Exec,
): Promise<readonly string[]> {
  if (command.movesPrimary === undefined) return [];
  const view = await read();
  if (!command.movesPrimary(view) || !('plan' in command.plan(view))) return [];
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
