import { expect, test } from '@jest/globals';
import type { ProcessActivity } from '../../../../../lib/host/processes/activity.ts';
import {
  trackRecovery,
  type RecoverySample,
  type RecoveryTrack,
} from '../../../../../lib/postgres/recovery/advance.ts';

const first = '000000010000000000000003';
const second = '000000010000000000000004';
const aProcess = (changes: Partial<ProcessActivity> = {}): ProcessActivity => ({
  pid: 2,
  readBytes: 0,
  writtenBytes: 0,
  openFiles: ['/dev/null'],
  diskWaits: undefined,
  ...changes,
});
const startup = (changes: Partial<ProcessActivity>) => ({ startup: aProcess(changes) });
const copying = (segment: string, writtenBytes: number) => ({
  segment,
  commands: [aProcess({ pid: 3, writtenBytes })],
});
const openFiles = [`/data/pg_wal/${first}`];
const idle: RecoverySample = {
  startup: aProcess(),
  checkpointer: undefined,
  commands: [],
  segment: undefined,
  replayed: undefined,
};

type Samples = readonly Partial<RecoverySample>[];

function findLastAdvance(samples: Samples): number | undefined {
  return samples.reduce<RecoveryTrack | undefined>(
    (track, one, n) => trackRecovery(track, { ...idle, ...one }, n),
    undefined,
  )?.advancedAtMs;
}

test.each<[string, Samples]>([
  ['a later LSN', [{ replayed: 1n }, { replayed: 2n }]],
  ['a later segment', [{ segment: first }, { segment: second }]],
  ['reading within a segment', [startup({ openFiles }), startup({ openFiles, readBytes: 8192 })]],
  ['syncing the next file', [startup({ openFiles: ['/data/1'] }), startup({ openFiles: ['/data/2'] })]],
  ['a disk that answers during one long sync', [startup({ diskWaits: 5 }), startup({ diskWaits: 6 })]],
  ['a checkpoint', [{ checkpointer: aProcess() }, { checkpointer: aProcess({ writtenBytes: 8192 }) }]],
  ['a slow copy from the archive', [copying(first, 0), copying(first, 65_536)]],
])('%s is an advance', (_, samples) => expect(findLastAdvance(samples)).toBe(1));

test.each<[string, Samples]>([
  ['a disk that hangs', [startup({ diskWaits: 5, openFiles }), startup({ diskWaits: 5, openFiles })]],
  [
    'reading the last record again',
    [
      {},
      startup({ openFiles: ['/dev/null', ...openFiles], readBytes: 16_384, writtenBytes: 200 }),
      startup({ readBytes: 32_768 }),
    ],
  ],
  [
    'restoring the last segment again',
    [{ segment: second }, copying(first, 0), copying(first, 65_536), { segment: second }],
  ],
  ['the work of a startup process that has crashed', [{ segment: first }, { segment: second }, startup({ pid: 9 })]],
])('%s is no advance', (_, samples) => expect(findLastAdvance(samples)).toBeUndefined());
