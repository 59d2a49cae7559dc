// Chooses the probes that can explain the state of a subscription.
import type { Session } from '../../../lib/postgres/client/session.ts';
import { lackOfWorkers, type StopCause } from '../../rules/states/stop-cause.ts';
import type { PublisherFacts, StreamFacts, SubscriberFacts } from '../../rules/stream.ts';
import { findCommonCause, findLoggedConflict, readFreeWorkers, type StoppedFeed } from '../stop-cause.ts';
import { findCopyFailure } from './copy-failure.ts';

/** `version`: that of the global server. */
type ProbedFeed = StoppedFeed & Readonly<{ subscriber: SubscriberFacts; version: number }>;

type Failures = Pick<SubscriberFacts, 'failure' | 'copyFailure'>;

export async function findFailures(
  global: Session,
  feed: ProbedFeed,
  publisher: StreamFacts['publisher'],
): Promise<Failures> {
  const { isEnabled, hasWorker } = feed.subscriber;
  if ('readError' in publisher || publisher.slot === undefined) return { failure: undefined };
  // A running worker does not prove that changes arrive, because PostgreSQL restarts a failed worker repeatedly.
  const failure = await findRejectedChange(global, feed);
  if (failure !== undefined || !isEnabled) return { failure };
  if (hasWorker && publisher.slot.isActive)
    return { failure, copyFailure: await findCopyFailure(global, feed, feed.version) };
  return { failure: await findStopCause(global, feed, publisher) };
}

async function findRejectedChange(global: Session, feed: ProbedFeed): Promise<StopCause | undefined> {
  const conflict = feed.subscriber.errors === 0 ? undefined : await findLoggedConflict(global, feed.subscription);
  return conflict && ((await findCommonCause(global, feed)) ?? conflict);
}

async function findStopCause(
  global: Session,
  feed: ProbedFeed,
  { differences }: PublisherFacts,
): Promise<StopCause | undefined> {
  const { hasWorker, errors } = feed.subscriber;
  const common = await findCommonCause(global, feed);
  if (common !== undefined) return common;
  const difference = differences.find(({ kind, isFatal }) => kind === 'publication' && isFatal);
  if (difference !== undefined) return { state: 'schema', reason: difference.text, remedy: 'publication' };
  if (!hasWorker && !(await readFreeWorkers(global)).canApply) return lackOfWorkers;
  const reason = 'the global server receives no changes, although its login works and the tables match';
  return errors === 0 ? undefined : { state: 'stopped', reason, remedy: 'unlogged error' };
}
