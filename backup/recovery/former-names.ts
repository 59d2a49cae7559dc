// Gives the first segment of a timeline the names of the timelines that end in that segment. A recovery asks only for
// the newest name. But it reads a PREPARE TRANSACTION a second time, from pg_wal, and under the name of the timeline
// that it is replaying. Source: PostgreSQL src/backend/access/transam/twophase.c (XlogReadTwoPhaseData) and xlogutils.c
// (read_local_xlog_page).
import { join } from 'node:path';
import { copyFile, deleteFile } from '../../lib/host/files/disk.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import { buildSegmentName } from '../../lib/postgres/wal/timeline-history.ts';
import { findSegmentStart } from '../rules/coverage.ts';
import { locateRestoredData, type RecoveryPlan } from './plan.ts';

export type FormerNames = {
  /**
   * Copies the file of a segment to each of its former names. A link would not do, because the server recycles its
   * files.
   */
  readonly provide: (segment: string, file: string) => void;
  /** Removes the copies, which no server may archive: they end with the WAL of a later timeline. */
  readonly discard: () => void;
};

export function createFormerNames(plan: RecoveryPlan, segmentBytes: number): FormerNames {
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
