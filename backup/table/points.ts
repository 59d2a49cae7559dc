// Lists the points in the WAL at which a table is looked for: the one that the administrator has named, or those before
// its DROP.
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { readList } from '../../lib/postgres/client/row.ts';
import { formatLsn } from '../../lib/postgres/wal/lsn.ts';
import type { Moment } from '../../lib/units/time.ts';
import { formatEndTime } from '../backup-text.ts';
import type { RestoreRequest } from '../restore-plan.ts';
import { formatTarget, formatTime, isInTimelineHistory, type RestoreTarget } from '../rules/target.ts';
import { openBackupStore } from '../store.ts';
import type { GivenNames, TableNames, TableOids } from './names.ts';
import { formatCommitTime, type CommitPlace } from './search/commit-record.ts';
import { readCatalogCommits } from './search/commits.ts';
import { createDropFilter, type Suspect } from './search/drop-filter.ts';
import { queryRow, withCopySession } from './sessions.ts';

export type TableRequest = GivenNames &
  Omit<RestoreRequest, 'target'> & {
    readonly target: RestoreTarget | undefined;
    readonly droppedBefore: Moment | undefined;
    readonly oids: TableOids | undefined;
  };

/** `suspect`: the commit that follows the point, if the search has found that commit. */
export type Point = { readonly request: RestoreRequest; readonly says: string; readonly suspect?: Suspect };

/** The caller asks for another point if the last one was wrong. When none is left, the generator throws. */
export async function* listPoints(job: Job, request: TableRequest, names: TableNames): AsyncGenerator<Point, never> {
  const { target } = request;
  // eslint-disable-next-line @typescript-eslint/no-unsafe-never -- that generator only ends by throwing
  if (target === undefined) return yield* listDropPoints(job, request, names);
  const says = formatTarget(target);
  if (target.kind === 'time' && target.atMs > timeOfDayMs())
    throw new OperationalError(`${says} is in the future. Name an earlier time with --to`);
  yield { request: { ...request, target }, says };
  if (request.oids !== undefined)
    throw new OperationalError(`no table had those OIDs at ${says}. Check --oid and --to`);
  throw new OperationalError(
    `the database ${names.database} had no table ${names.original.sql} at ${says}. Leave out --to to search for its DROP`,
  );
}

const isBefore = (one: Moment, other: Moment): boolean => (one.atMs - other.atMs || one.micros - other.micros) < 0;

async function* listDropPoints(job: Job, request: TableRequest, names: TableNames): AsyncGenerator<Point, never> {
  const { droppedBefore } = request;
  const store = await openBackupStore(job);
  const oldest = store.backups.find((backup) => isInTimelineHistory(backup, store.lineage));
  if (oldest === undefined) throw new OperationalError('no backup leads to the present data. See cfha backup list');
  job.progress(`searching the WAL for the DROP of ${names.original.sql}`);
  const isInTime = ({ time }: CommitPlace): boolean => droppedBefore === undefined || isBefore(time, droppedBefore);
  const findSuspect = createDropFilter(names.keys, await listLiveRelations(job, names), isInTime);
  for await (const commit of readCatalogCommits(job, store, { ...names.keys, from: oldest.end })) {
    const suspect = findSuspect(commit);
    if (suspect === undefined) continue;
    const event = suspect.dropped.length > 0 ? 'DROP' : 'renaming';
    const says = `just before the probable ${event} at ${formatCommitTime(commit)} (LSN ${formatLsn(commit.lsn)})`;
    yield { request: { ...request, target: { kind: 'lsn', at: commit.lsn } }, says, suspect };
    job.progress('that commit has not dropped the table; searching the earlier WAL');
  }
  const end = droppedBefore === undefined ? 'now' : formatTime(droppedBefore.atMs, droppedBefore.micros);
  throw new OperationalError(
    `the WAL has no DROP of ${names.original.sql} in the database ${names.database} between the oldest backup (${formatEndTime(oldest)}) and ${end}. Check the name and its schema. After a DELETE or TRUNCATE, or if the database was replaced, name a time with --to`,
  );
}

/** Only these kinds of relations have system columns. */
const relationsSql = `select json_agg(oid::int8)::text as oids from pg_class where relkind not in ('i', 'I', 'v', 'c')`;

async function listLiveRelations(job: Job, { database }: TableNames): Promise<readonly number[]> {
  const row = await withCopySession(job, { data: job.settings.data, database }, (live) => queryRow(live, relationsSql));
  return readList(row, 'oids').map(Number);
}
