// One round of the repair service for one region: check the feed, and repair it if rows may be missing.
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import type { CommandIo } from '../commands/feed-command.ts';
import { compareFeeds, DeletionLimitError, type VerifyOptions } from '../commands/verify.ts';
import type { FeedFile } from '../file/feed-file.ts';
import { withSession } from '../look/connections.ts';
import { buildGlobalLogin } from '../look/feed-facts.ts';
import { readStreamFacts } from '../look/stream-facts.ts';
import { findAutomaticRepairObstacle } from '../rules/continuity.ts';
import { buildContinuityFacts, computeFeedStatus, type FeedStatus, type PublisherFacts } from '../rules/stream.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import { takeTurn } from './locks.ts';

/** `busy`: another process repairs the feed, so this round proves nothing. */
export type AttemptOutcome = 'done' | 'busy';

type Gap = Pick<FeedStatus, 'region' | 'state' | 'reason'>;

/** Each repair reads all rows, so one that would end like the last is not repeated while `holds` is true. */
type Setback = { readonly reason: string; readonly holds: (gap: Gap) => boolean };

const unfinishedRetryMs = 3_600_000;

/**
 * A failover can interrupt a repair or two. An error that stays must not make the servers read all rows again and
 * again.
 */
const calculateRetryMs = (errors: number): number =>
  errors < 3 ? 0 : Math.min(10_000 * 2 ** (errors - 3), unfinishedRetryMs);

function postponeRepair(reason: string, ms: number): Setback {
  const retryAtMs = monotonicMs() + ms;
  return { reason, holds: () => monotonicMs() < retryAtMs };
}

/**
 * Returns a function that plays one round, and throws `OperationalError` if the feed cannot be checked or repaired.
 * `file` must contain exactly one region.
 */
export function createRepairAttempt(
  file: FeedFile,
  options: VerifyOptions,
  io: CommandIo,
): () => Promise<AttemptOutcome> {
  let setback: Setback | undefined;
  let errors = 0;
  const attempt = async (global: Session): Promise<AttemptOutcome> => {
    const seen = (await isOwnStandby(file, global)) ? undefined : await findGap(file);
    if (seen === undefined) {
      setback = undefined;
      errors = 0;
      return 'done';
    }
    if (setback?.holds(seen) === true) refuseRepair(seen.region, setback.reason);
    if (!(await takeTurn(global, seen.region))) return 'busy';
    try {
      setback = await repairGap(file, options, io);
    } catch (error) {
      setback = postponeRepair(`the last repair has failed: ${formatErrorMessage(error)}`, calculateRetryMs(++errors));
      throw error;
    }
    return setback === undefined ? 'done' : refuseRepair(seen.region, setback.reason);
  };
  return () => withSession(buildGlobalLogin(file), attempt);
}

/** If the feed file names the socket of the global database, only the service on its primary has work. */
async function isOwnStandby({ spec }: FeedFile, global: Session): Promise<boolean> {
  if (!spec.global.host.startsWith('/')) return false;
  const [row] = await global.query('select pg_is_in_recovery() as standby');
  return row?.['standby'] === true;
}

/**
 * Returns why rows may be missing. Throws `OperationalError` if the region cannot be read, or the repair needs an
 * administrator.
 */
async function findGap(file: FeedFile): Promise<Gap | undefined> {
  const [stream] = await readStreamFacts(file);
  if (stream?.subscriber === undefined) return undefined;
  const { subscriber, publisher } = stream;
  if ('readError' in publisher) throw new OperationalError(publisher.readError);
  const { region, state, reason } = computeFeedStatus(stream);
  if (!['lost', 'incomplete'].includes(state)) {
    requireCurrentFile(region, publisher);
    return undefined;
  }
  const obstacle = findAutomaticRepairObstacle(buildContinuityFacts(subscriber, publisher), subscriber.isEnabled);
  return obstacle === undefined ? { region, state, reason } : refuseRepair(region, obstacle);
}

/** A repair with an outdated file would fail, which the administrator should learn before the next failover. */
function requireCurrentFile(region: number, { differences }: PublisherFacts): void {
  const difference = differences.find(({ isFatal }) => isFatal);
  if (difference !== undefined)
    throw new OperationalError(
      `region ${region} differs from the feed file that the service read at its start: ${difference.text}`,
    );
}

/** Checks the feed again first, because another service may have repaired it before this one got the turn. */
async function repairGap(file: FeedFile, options: VerifyOptions, io: CommandIo): Promise<Setback | undefined> {
  const gap = await findGap(file);
  if (gap === undefined) return undefined;
  io.report('gap', gap, `region ${gap.region}: ${String(gap.reason)}`);
  try {
    const code = await compareFeeds(file, options, io);
    if (code === 0) return undefined;
    if (code === 2) return { reason: 'the repair was refused', holds: () => false };
    const retryAtMs = monotonicMs() + unfinishedRetryMs;
    const holds = ({ state }: Gap): boolean => state === 'incomplete' && monotonicMs() < retryAtMs;
    return { reason: 'the last repair has left differences', holds };
  } catch (error) {
    if (!(error instanceof DeletionLimitError)) throw error;
    io.err(`cfha: ${error.message}\n`);
    return { reason: `the repair would delete more than ${options.maxDeletions} rows`, holds: () => true };
  }
}

function refuseRepair(region: number, obstacle: string): never {
  throw new OperationalError(
    `region ${region} is not repaired automatically, because ${obstacle}. Check the region, then run cfha feed repair --region ${region}`,
  );
}
