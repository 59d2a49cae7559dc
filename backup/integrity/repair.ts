// Gives a store the files that PostgreSQL will never archive, although this node has them. These are the history files
// from before the store was set up, and the segments that a lost primary had streamed but not archived.
import { join } from 'node:path';
import { copyFile, isMissing, replaceWithSymlink } from '../../lib/host/files/disk.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { describeError, type Job } from '../../lib/jobs/job.ts';
import { queryServerStatus } from '../../lib/jobs/server.ts';
import { buildHistoryFileName } from '../../lib/postgres/wal/timeline-history.ts';
import { findSegmentStart, listFailoverGap } from '../rules/coverage.ts';
import { listUsableBackups } from '../rules/target.ts';
import { openBackupStore, type BackupStore } from '../store.ts';
import { findPrimaryTimeline, listTimelines } from '../timelines.ts';
import { findReplayObstacle } from '../tools/segment-windows.ts';
import { surveyWal, type SurveyedWal } from '../wal-survey.ts';
import { withTemporaryDirectory } from '../work-directory.ts';
import { listHistoryFaults, readLocalHistory } from './history.ts';

type Repair = { readonly name: string; readonly run: () => Promise<void> };

const describeRepair = ({ name }: Repair): string => `${name} of this node, which the archive needs`;

/** Returns the steps of `repairStore`, for `--plan`. */
export const planRepair = async (job: Job): Promise<readonly string[]> =>
  (await listRepairs(job)).map((one) => `archive ${describeRepair(one)}`);

/**
 * A failure is only printed, because it must prevent neither a backup nor a restore. The check reports what the store
 * still lacks.
 */
export async function repairStore(job: Job): Promise<void> {
  for (const repair of await listRepairs(job)) {
    job.progress(`archiving ${describeRepair(repair)}`);
    await repair.run().catch((error: unknown) => reportFailure(job, error));
  }
}

function reportFailure(job: Job, error: unknown): void {
  job.signal.throwIfAborted();
  job.progress(`warning: the archive could not be completed from this node: ${describeError(error)}`);
}

async function listRepairs(job: Job): Promise<readonly Repair[]> {
  try {
    const timeline = (await findPrimaryTimeline(job)) ?? 1;
    const history = readLocalHistory(job.settings.data, timeline);
    if (history === undefined) return [];
    const store = { ...(await openBackupStore(job)), lineage: { timeline, ancestors: history.ancestors } };
    const wal = await surveyWal(store.tool);
    return (await isOwnStore(job, store, wal)) ? await compareWithNode(job, store, wal) : [];
  } catch (error) {
    reportFailure(job, error);
    return [];
  }
}

/**
 * A restored copy may read the store of its original. The history of the copy's timeline would mislead the original's
 * standbys.
 */
async function isOwnStore(job: Job, { backups, lineage }: BackupStore, wal: SurveyedWal | undefined): Promise<boolean> {
  const hasBackup = backups.some(({ timeline }) => timeline === lineage.timeline);
  if (wal === undefined) return hasBackup;
  const server = await queryServerStatus(job.settings.data);
  return (
    wal.systemId === server?.systemIdentifier && (hasBackup || listTimelines(wal.names).includes(lineage.timeline))
  );
}

async function compareWithNode(job: Job, store: BackupStore, wal: SurveyedWal | undefined): Promise<readonly Repair[]> {
  const { data } = job.settings;
  const faults = await listHistoryFaults(store, data);
  const foreign = faults.find(({ state }) => state === 'foreign');
  if (foreign !== undefined) throw new OperationalError(foreign.says);
  const histories = faults
    .filter(({ timeline }) => readLocalHistory(data, timeline) !== undefined)
    .map(({ timeline, state }): Repair => {
      const name = buildHistoryFileName(timeline);
      return {
        name,
        run: () => withCopy(job, name, (path) => store.tool.storeWal({ name, path, isDamaged: state === 'damaged' })),
      };
    });
  return wal === undefined ? histories : [...histories, ...listSegmentRepairs(job, store, wal)];
}

function listSegmentRepairs(job: Job, store: BackupStore, wal: SurveyedWal): readonly Repair[] {
  const { tool, lineage } = store;
  const [oldest] = listUsableBackups(store);
  const archive = async (name: string, path: string): Promise<void> => {
    await expectWholeSegment(job, { name, path }, wal);
    await tool.storeWal({ name, path, isDamaged: false });
  };
  return (oldest === undefined ? [] : listFailoverGap(wal, oldest, lineage))
    .filter((name) => !isMissing(join(job.settings.data, 'pg_wal', name)))
    .map((name) => ({ name, run: () => withCopy(job, name, (path) => archive(name, path)) }));
}

/** Works on a copy of a file in pg_wal, because the server may recycle the original at any time. */
function withCopy({ settings }: Job, name: string, work: (path: string) => Promise<void>): Promise<void> {
  return withTemporaryDirectory((folder) => {
    copyFile(join(settings.data, 'pg_wal', name), join(folder, name), getOwnIdentity());
    return work(join(folder, name));
  });
}

/** A file in pg_wal may have the name of a segment that this node has received in part, or not at all. */
async function expectWholeSegment(
  job: Job,
  { name, path }: Record<'name' | 'path', string>,
  wal: SurveyedWal,
): Promise<void> {
  const from = findSegmentStart(name, wal.segmentBytes);
  const runs = listTimelines([name]).map((timeline) => ({
    timeline,
    names: [name],
    from,
    to: from + BigInt(wal.segmentBytes),
  }));
  const fetch = (_: string, link: string): Promise<boolean> => {
    replaceWithSymlink(link, path);
    return Promise.resolve(true);
  };
  const obstacle = await findReplayObstacle(job, runs, { ...wal, fetch, label: 'pg_wal' });
  if (obstacle !== undefined) throw new OperationalError(obstacle);
}
