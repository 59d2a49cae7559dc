import { expect, it } from '@jest/globals';
import type { RecoverySample } from '../../../../lib/postgres/recovery/advance.ts';
import { beginRecoveryWait, continueRecoveryWait, findWaitFailure } from '../../../../sites/rules/recovery-wait.ts';

const aSample = (replayed: number, pid = 7): RecoverySample => ({
  startup: { pid, readBytes: 0, writtenBytes: 0, openFiles: [], diskWaits: undefined },
  checkpointer: undefined,
  commands: [],
  segment: undefined,
  replayed: BigInt(Math.floor(replayed)),
});

/** Returns when and why the wait fails within an hour. */
function play(sampleAt: (second: number) => RecoverySample | undefined, goal?: bigint): string | undefined {
  let wait = beginRecoveryWait(0, goal);
  for (let second = 1; second <= 3600; second++) {
    wait = continueRecoveryWait(wait, sampleAt(second), second * 1000);
    const failure = findWaitFailure(wait);
    if (failure !== undefined) return `${second}: ${failure}`;
  }
  return undefined;
}

it('a slow replay is awaited without a limit', () => {
  expect(play((second) => aSample(second / 50))).toBeUndefined();
});

it.each<[string, Parameters<typeof play>[0]]>([
  ['360: the recovery has not advanced for 60 s', (second) => aSample(Math.min(second, 300))],
  ['30: the recovery has crashed 3 times', (second) => aSample(second, Math.floor(second / 10))],
  ['5: PostgreSQL has ended', (second) => (second < 5 ? aSample(second) : undefined)],
  ['60: PostgreSQL does not run', () => undefined],
])('the wait fails at second %s', (failure, sampleAt) => expect(play(sampleAt)).toBe(failure));

it('a standby that only follows the archive is given up, unlike one that still catches up', () => {
  expect(play((second) => aSample(second / 10), 20n)).toMatch(/^256: /);
  expect(play((second) => aSample(second), 20n)).toBeUndefined();
});
