// Tests four times a second whether each server accepts writes at its own address. The test detects whether two servers
// are primaries at the same time.
import { setTimeout as sleep } from 'node:timers/promises';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import type { WriteProbeResult } from '../measure/writable-spans.ts';
import { openDrillSession, type Session, type DatabaseTarget } from './session.ts';

const probeIntervalMs = 250;

/**
 * This query succeeds only on a primary. Unlike a real write, the query does not wait for a synchronous standby, so it
 * also detects a primary whose commits hang.
 */
const probeSql = 'select txid_current()';
/** SQLSTATEs with which a standby, or a server that is starting, reports that it accepts no writes. */
const readOnlySqlStates = /^(25006|55000|57P03)$/;

/**
 * Starts to test each server for writes. The returned function ends the test and returns the result of every attempt.
 * `hasPacketFilters` is true for a pair of sites, where a packet filter keeps clients from every server but the
 * primary. A server that does not answer then counts as not writable. In a region, such a server might still accept
 * writes from other clients, so no result is recorded.
 */
export function startWriteProber(
  targets: Readonly<Record<string, DatabaseTarget>>,
  hasPacketFilters = false,
): () => Promise<readonly WriteProbeResult[]> {
  const state = { stopped: false };
  const answers: WriteProbeResult[] = [];
  const all = Object.entries(targets).map(async ([node, target]) => {
    let session: Session | undefined;
    const answer = (writable: boolean): void => void answers.push({ node, atMs: timeOfDayMs(), writable });
    const failed = (error: unknown): void => {
      const refused = readOnlySqlStates.test(String((error as { code?: unknown }).code));
      if (refused || hasPacketFilters) answer(false);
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
