// Hands archived WAL to the restored server. That server is confined, so its restore_command cannot reach the archive.
// The command prints a request into the server's log, and reads the answer from a named pipe. So the job also knows
// which WAL the server has asked for.
import { join } from 'node:path';
import { monotonicMs } from '../../lib/host/clock.ts';
import { copyFile, deleteFile } from '../../lib/host/files/disk.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { runProgram } from '../../lib/jobs/programs.ts';
import { buildSegmentName } from '../../lib/postgres/wal/timeline-history.ts';
import { parseWalName } from '../../lib/postgres/wal/wal-names.ts';
import { findSegmentStart, isInHistory, type ArchivedWal } from '../rules/coverage.ts';
import { expectReserve, openPipe, removeTree, writePrivateFile } from '../work-directory.ts';
import { confinedData, locateRestoredData, type RecoveryPlan } from './plan.ts';

const requestMark = 'cfha: the server asks for ';
const deliveredName = 'pg_wal/cfha-delivered';
const progressIntervalMs = 10_000;

/** What the recovery has asked for, over all starts of the server. */
export type WalRequests = {
  /** The segment that was delivered for each position in the WAL (`WalName.place`). */
  readonly delivered: Map<string, string>;
  /** The latest position of which the server has wanted a segment. */
  furthest: string;
};

export type WalFeed = {
  readonly restoreCommand: string;
  /** Answers the request in a line of the server's log, and returns true; false for any other line. */
  readonly answer: (line: string) => boolean;
  /** Cleans up after the server has stopped. Throws the error that has kept a file from the server. */
  readonly close: () => Promise<void>;
};

type FeedSource = {
  readonly plan: RecoveryPlan;
  readonly requests: WalRequests;
  readonly wal: ArchivedWal;
  /** The highest timeline that any server has used. */
  readonly highestTimeline: number;
  /** The directories into which the server writes. */
  readonly directories: readonly string[];
};

type FormerNames = {
  /**
   * Copies the file of a segment to each of its former names. A link would not do, because the server recycles its
   * files.
   */
  readonly provide: (segment: string, file: string) => void;
  /** Removes the copies, which no server may archive: they end with the WAL of a later timeline. */
  readonly discard: () => void;
};

/**
 * Gives the first segment of a timeline the names of the timelines that end in that segment. A recovery asks only for
 * the newest name. But it reads a PREPARE TRANSACTION a second time, from pg_wal, and under the name of the timeline
 * that it is replaying. Source: PostgreSQL src/backend/access/transam/twophase.c (XlogReadTwoPhaseData) and xlogutils.c
 * (read_local_xlog_page).
 */
function createFormerNames(plan: RecoveryPlan, segmentBytes: number): FormerNames {
  const directory = join(locateRestoredData(plan), 'pg_wal');
  const copies = new Set<string>();
  return {
    provide: (segment, file) => {
      const start = findSegmentStart(segment, segmentBytes);
      for (const { timeline, until } of plan.store.lineage.ancestors) {
        if (until <= start || until >= start + BigInt(segmentBytes)) continue;
        const name = buildSegmentName(timeline, start, segmentBytes);
        copies.add(name);
        copyFile(file, join(directory, name), getOwnIdentity());
      }
    },
    discard: () => {
      for (const name of copies) {
        deleteFile(join(directory, 'archive_status', `${name}.ready`));
        deleteFile(join(directory, name));
      }
    },
  };
}

/** Opens the feed for one start of the server. `folder`: a directory that the job and the server share. */
export async function openWalFeed(job: Job, source: FeedSource, folder: string): Promise<WalFeed> {
  const file = join(folder, 'answers');
  await removeTree(file);
  await runProgram(job, ['mkfifo', '--mode=600', file]);
  const pipe = await openPipe(file);
  const formerNames = createFormerNames(source.plan, source.wal.segmentBytes);
  const failures: unknown[] = [];
  let answered: Promise<unknown> = Promise.resolve();
  let printedMs = monotonicMs();
  const answer = async (name: string): Promise<unknown> => {
    if (monotonicMs() - printedMs > progressIntervalMs) {
      printedMs = monotonicMs();
      job.progress(`  replaying ${name}`);
    }
    try {
      return await pipe.write((await deliver(name, source, formerNames)) ? 'delivered\n' : 'missing\n');
    } catch (error) {
      failures.push(error);
      return pipe.write('failed\n');
    }
  };
  return {
    // PostgreSQL takes every exit code up to 125 for the end of the archive. So only a missing file gives 1, and all
    // else aborts.
    restoreCommand: `echo "${requestMark}%f" >&2; read -r answer <${file}; case $answer in delivered) mv ${confinedData}/${deliveredName} %p || exit 255 ;; missing) exit 1 ;; *) exit 255 ;; esac`,
    answer: (line) => {
      const name = line.startsWith(requestMark) ? line.slice(requestMark.length) : '';
      if (parseWalName(name) === undefined) return false;
      answered = answered.then(() => answer(name));
      return true;
    },
    close: async () => {
      await answered.finally(() => pipe.close());
      formerNames.discard();
      if (failures.length > 0) throw failures[0];
    },
  };
}

/** Puts a file at the place where restore_command takes it. Returns false if there is no such file. */
async function deliver(name: string, source: FeedSource, formerNames: FormerNames): Promise<boolean> {
  const { lineage } = source.plan.store;
  const wal = parseWalName(name);
  const path = join(locateRestoredData(source.plan), deliveredName);
  await removeTree(path);
  if (wal?.kind === 'segment') {
    const isDelivered = await deliverSegment({ ...wal, name, path }, source);
    if (isDelivered) formerNames.provide(name, path);
    return isDelivered;
  }
  if (wal === undefined || wal.timeline <= lineage.timeline) return false; // pg_wal has these history files
  // At its promotion, the server takes the first number without a history file. That number must be higher than all
  // used ones.
  const isUsed = wal.timeline <= source.highestTimeline;
  if (isUsed) writePrivateFile(path, '');
  return isUsed;
}

type WantedSegment = {
  readonly name: string;
  readonly timeline: number;
  readonly place: string;
  readonly path: string;
};

async function deliverSegment({ name, timeline, place, path }: WantedSegment, source: FeedSource): Promise<boolean> {
  const { plan, requests, wal, highestTimeline, directories } = source;
  const { tool, lineage } = plan.store;
  expectReserve(directories);
  if (place > requests.furthest) requests.furthest = place;
  // If a segment is missing, the server asks for that of the former timeline, which has abandoned WAL.
  if (!isInHistory(name, lineage, wal.segmentBytes)) return false;
  if (isCompleteInBackup(name, source)) return false;
  if (await tool.fetchWal(name, path, lineage)) {
    requests.delivered.set(place, name);
    return true;
  }
  // A promoted standby archives the incomplete last segment of the former timeline under this name. The file has the
  // last commits.
  return timeline === lineage.timeline && highestTimeline > timeline && tool.fetchWal(`${name}.partial`, path, lineage);
}

/** The server reads a segment from pg_wal only if it gets none from the archive, whose copy may be damaged. */
function isCompleteInBackup(name: string, { plan: { store, backup }, wal: { segmentBytes } }: FeedSource): boolean {
  const end = findSegmentStart(name, segmentBytes) + BigInt(segmentBytes);
  return end <= backup.end && store.tool.hasOwnSegment?.(backup, name) === true;
}
