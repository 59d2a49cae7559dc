// Checks the feeds for which a command waits, and ends a wait that cannot succeed. PostgreSQL retries every 5 seconds,
// so a single look may show a cause that is already removed.
import { monotonicMs } from '../../../lib/host/clock.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { FeedFile } from '../../file/feed-file.ts';
import { readStreamFacts } from '../../look/stream-facts.ts';
import { countRestarts, type CopyProgress } from '../../rules/copy-progress.ts';
import { formatBacklog } from '../../rules/stream-text.ts';
import { computeFeedStatus, type FeedStatus, type StreamFacts } from '../../rules/stream.ts';
import { createStopError, type WaitIo } from './attended-session.ts';

const checkIntervalMs = 6000;

/** Without the server's log, only its restarts show that a long copy fails in the end. */
const maxRestarts = 4;

function describe(feed: FeedStatus): string {
  return `the feed of region ${feed.region}: ${feed.state}: ${feed.reason ?? `backlog ${formatBacklog(feed)}`}`;
}

const createFeedError = (feed: FeedStatus): OperationalError =>
  new OperationalError(`${describe(feed)}\nTo do: ${feed.todo ?? 'see cfha feed status'}`);

function isHalted({ subscriber }: StreamFacts): boolean {
  return subscriber === undefined || !subscriber.isEnabled || subscriber.failure !== undefined;
}

/**
 * Returns the function that `waitForFeedCatchUp` calls with the time that it has waited. The function prints why the
 * wait lasts, and throws `OperationalError` after a request to stop, or once it has found the feed halted twice.
 */
export function createCatchUpCheck(file: FeedFile, region: number, io: WaitIo): (waitedMs: number) => Promise<void> {
  const regions = file.spec.regions.filter(({ number }) => number === region);
  let checkedMs = -Infinity;
  let halts = 0;
  return async (waitedMs) => {
    if (io.stopping()) throw createStopError();
    if (waitedMs < checkIntervalMs / 2) halts = 0;
    else if (monotonicMs() - checkedMs >= checkIntervalMs)
      for (const stream of await readStreamFacts({ ...file, spec: { ...file.spec, regions } })) {
        checkedMs = monotonicMs();
        if (isHalted(stream) && ++halts > 1) throw createFeedError(computeFeedStatus(stream));
        io.err(`waiting for ${describe(computeFeedStatus(stream))}\n`);
      }
  };
}

/**
 * Returns the function that follows each report of the copies. That function throws if a feed or a copy has failed
 * twice, with no table finished in between. Copies that advance without a new error are not checked.
 */
export function createCopyCheck(file: FeedFile): (before: CopyProgress, now: CopyProgress) => Promise<void> {
  let failures = 0;
  let restarts = 0;
  return async (before, now) => {
    restarts = countRestarts(restarts, before, now);
    if (now.copiedTables > before.copiedTables) failures = 0;
    if (now.copiedBytes > before.copiedBytes && now.errors === before.errors) return;
    const failing = (await readStreamFacts(file)).find(
      (stream) =>
        isHalted(stream) || stream.subscriber?.copyFailure !== undefined || computeFeedStatus(stream).state === 'lost',
    );
    if (failing !== undefined && ++failures > 1) throw createFeedError(computeFeedStatus(failing));
    if (restarts >= maxRestarts)
      throw new OperationalError('a copy keeps starting again\nTo do: correct the error in the global server’s log');
  };
}
