// Tests four times a second whether each server accepts writes at its own address. This detects two primaries.
import { setTimeout as sleep } from 'node:timers/promises';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import type { ProbeAnswer } from '../measure/writable-spans.ts';
import { openDrillSession, type Session, type DatabaseTarget } from './session.ts';

const probeIntervalMs = 250;

/** Succeeds on a primary only, and does not wait for a standby as a commit would. */
const probeSql = 'select txid_current()';
/** SQLSTATEs with which a standby, or a server that is starting, reports that it accepts no writes. */
const readOnlyErrors = /^(25006|55000|57P03)$/;

/**
 * Starts to test each server for writes. The returned function ends the test and returns the result of every attempt. With `hasGates`, a
 * server that does not answer counts as not writable, because it is behind a closed gate. Without `hasGates`, no result is recorded for a
 * server that does not answer.
 */
export function startWriteProber(
  targets: Readonly<Record<string, DatabaseTarget>>,
  hasGates = false,
): () => Promise<readonly ProbeAnswer[]> {
  const state = { stopped: false };
  const answers: ProbeAnswer[] = [];
  const all = Object.entries(targets).map(async ([node, target]) => {
    let session: Session | undefined;
    const answer = (writable: boolean): void => void answers.push({ node, atMs: timeOfDayMs(), writable });
    const failed = (error: unknown): void => {
      const refused = readOnlyErrors.test(String((error as { code?: unknown }).code));
      if (refused || hasGates) answer(false);
      if (refused) return;
      session?.destroy();
      session = undefined;
    };
    while (!state.stopped) {
      await (async () => {
        session ??= await openDrillSession(target);
        await session.query(probeSql);
      })().then(() => answer(true), failed);
      await sleep(probeIntervalMs);
    }
    session?.destroy();
  });
  return async () => {
    state.stopped = true;
    await Promise.all(all);
    return answers;
  };
}
