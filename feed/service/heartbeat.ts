// Shows that a repair service works: to its node in a state file, and to `cfha feed status` in the global database.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { replaceFile } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import { feedHeartbeatMs, type FeedServiceState } from '../../meta/feed/service.ts';
import type { FeedFile } from '../file/feed-file.ts';
import { withSession } from '../look/connections.ts';
import { buildGlobalLogin } from '../look/feed-facts.ts';
import { announceRegions } from './locks.ts';

/** By region: why the last check or repair has failed. */
export type RegionProblems = ReadonlyMap<number, string>;

/**
 * Returns a function that writes the state file. That function throws `OperationalError` if the file cannot be written.
 */
export function createStateWriter(path: string, problems: RegionProblems): () => Promise<number> {
  const startedMs = monotonicMs();
  return () => {
    const state: FeedServiceState = { startedMs, writtenMs: monotonicMs(), problems: [...problems.values()] };
    try {
      replaceFile(path, `${JSON.stringify(state)}\n`, { uid: -1, gid: -1, mode: 0o600 });
    } catch (error) {
      throw new OperationalError(`--state-file ${path} cannot be written: ${formatErrorMessage(error)}`);
    }
    return Promise.resolve(0);
  };
}

/** Keeps announcing the regions without a problem. Throws `OperationalError` when the session fails. */
export function announceService(file: FeedFile, problems: RegionProblems): Promise<never> {
  return withSession(buildGlobalLogin(file), async (session) => {
    for (; ; await sleep(feedHeartbeatMs)) {
      const served = file.spec.regions.flatMap(({ number }) => (problems.has(number) ? [] : number));
      await announceRegions(session, served);
    }
  });
}
