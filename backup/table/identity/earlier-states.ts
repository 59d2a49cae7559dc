// Offers the earlier states of a table that had lost rows or parts before its DROP, or had just replaced another one.
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { describeError, type Job } from '../../../lib/jobs/job.ts';
import type { RecoveryPlan } from '../../recovery/plan.ts';
import { isInTimelineHistory } from '../../rules/target.ts';
import { combineHashes, hashInteger } from '../search/catalog-keys.ts';
import { formatCommitTime, type CatalogCommit, type CommitPlace } from '../search/commit-record.ts';
import { readCatalogCommits } from '../search/commits.ts';
import { readTableHistory } from '../search/history.ts';
import type { Candidate } from './candidates.ts';
import { formatChoice, formatEarlierChoice, refuseWithChoices } from './choice.ts';

const recentMs = 3_600_000;

type DroppedTable = { readonly table: Candidate; readonly drop: CommitPlace };

/** Returns warnings about the hour before the DROP. Refuses a table that had no partition left, and so no rows. */
export async function reviewEarlierStates(
  job: Job,
  plan: RecoveryPlan,
  { table, drop }: DroppedTable,
): Promise<readonly string[]> {
  const { isHollow } = table;
  const sinceMs = isHollow ? -Infinity : drop.time.atMs - recentMs;
  const commits = readEarlierCommits(job, plan, { table, drop, sinceMs });
  const nameHash = combineHashes(table.nameHash, hashInteger(table.schemaOid));
  const { removals, otherChanges, namesake } = await readTableHistory(commits, { ...table, nameHash });
  const offer = (commit: CommitPlace): string => formatChoice(table, commit, 'the change');
  if (isHollow)
    refuseWithChoices(job, `${table.sql} had no partitions left when it was dropped, and so no rows`, [
      formatChoice(table, drop, 'its DROP'),
      ...(removals.length > 0 ? removals : otherChanges).map(offer),
      formatEarlierChoice(drop),
    ]);
  const ofRemovals =
    'Shortly before its DROP, the table was truncated or rewritten, or lost a partition or an index. For an earlier state, add:';
  return [
    removals.length > 0 && [ofRemovals, ...removals.map(offer)].join('\n  '),
    namesake !== undefined &&
      `Another table of that name was probably dropped at ${formatCommitTime(namesake)}. For that one, add:\n  ${formatEarlierChoice(drop)}`,
  ].filter((warning) => warning !== false);
}

/** A gap in this WAL does not concern the table at its DROP, so it only ends the list. */
async function* readEarlierCommits(
  job: Job,
  { store, backup }: RecoveryPlan,
  { table: { databaseOid }, drop, sinceMs }: DroppedTable & { readonly sinceMs: number },
): AsyncGenerator<CatalogCommit> {
  const usable = store.backups.filter((one) => isInTimelineHistory(one, store.lineage));
  const first = usable.findLast(({ endedMs }) => endedMs <= sinceMs) ?? usable[0] ?? backup;
  try {
    for await (const commit of readCatalogCommits(job, store, { databaseOid, from: first.end, before: drop.lsn })) {
      if (commit.time.atMs < sinceMs) return;
      yield commit;
    }
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    job.progress(`earlier changes of the table are unknown: ${describeError(error)}`);
  }
}
