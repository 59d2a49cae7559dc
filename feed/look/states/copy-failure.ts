// Finds why the initial copy of a table fails.
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import type { Session } from '../../../lib/postgres/client/session.ts';
import { formatNames } from '../../rules/findings/finding.ts';
import { findCopyError, listStuckTables, type CopySample } from '../../rules/states/failing-copy.ts';
import { lackOfWorkers, type StopCause } from '../../rules/states/stop-cause.ts';
import { nameCopyErrorColumn } from '../copy-facts.ts';
import { findCommonCause, readLogTail, readFreeWorkers, type StoppedFeed } from '../stop-cause.ts';
import { optional, parseFactsRow } from '../table-facts.ts';

const sampleSql = (version: number): string => `select json_build_object(
 'copies', (select coalesce(json_agg(json_build_object('table', c.relname, 'state', r.srsubstate, 'worker', w.pid,
   'rows', ${version < 140000 ? 'null' : '(select tuples_processed from pg_stat_progress_copy p where p.pid = w.pid)'}) order by c.relname), '[]')
  from pg_subscription_rel r join pg_class c on c.oid = r.srrelid left join pg_stat_get_subscription(null) w on w.subid = s.oid and w.relid = c.oid
  where r.srsubid = s.oid and r.srsubstate in ('i', 'd', 'f')),
 'workers', array(select pid from pg_stat_get_subscription(null) where relid is not null),
 'errors', ${version < 150000 ? 'null' : `(select ${nameCopyErrorColumn(version)} from pg_stat_get_subscription_stats(s.oid))`})::text as facts
 from pg_subscription s where subname = $1 and subdbid = (select oid from pg_database where datname = current_database())`;

const sampleSchema = z.object({
  copies: z.array(
    z.object({ table: z.string(), state: z.string(), worker: optional(z.int()), rows: optional(z.number()) }),
  ),
  workers: z.array(z.int()),
  errors: optional(z.number()),
});

const sampleIntervalMs = 1000;

/**
 * Returns undefined if the copies of a running subscription advance, or wait for their turn. `version`: that of the
 * global server.
 */
export async function findCopyFailure(
  global: Session,
  feed: StoppedFeed,
  version: number,
): Promise<StopCause | undefined> {
  const look = async () => parseFactsRow(await global.query(sampleSql(version), [feed.subscription]), sampleSchema);
  const first = await look();
  if (first.copies.length === 0) return undefined;
  if (!(await readFreeWorkers(global)).canCopy) return lackOfWorkers;
  if (first.errors === 0) return undefined;
  const second = await sleep(sampleIntervalMs).then(look);
  const last = await sleep(sampleIntervalMs).then(look);
  const { log } = await readLogTail(global, feed.subscription);
  const reason = describeFailure(last, listStuckTables([first, second, last]), log);
  if (reason === undefined) return undefined;
  return (await findCommonCause(global, feed)) ?? { state: 'conflict', reason, remedy: 'copy' };
}

/** The process of a long copy stays through all looks, so only the log reveals that it fails in the end. */
function describeFailure({ copies }: CopySample, stuck: readonly string[], log: string): string | undefined {
  for (const copy of copies.filter(({ table, rows }) => stuck.includes(table) || rows !== undefined)) {
    const error = findCopyError(log, copy);
    if (error !== undefined) return `the copy of ${copy.table} fails: ${error}`;
  }
  return stuck.length === 0
    ? undefined
    : `the copy of ${formatNames(stuck)} fails; the global server’s log has the error`;
}
