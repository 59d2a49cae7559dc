// Evaluates the feed of a region: the state, the backlog, and whether the feed would survive a failover of the region.
import { getOwn } from '../../lib/own-property.ts';
import type { SetupDifference } from './desired/differences.ts';
import type { TableState } from './facts.ts';
import {
  findMissingRowsCause,
  isPromotedSince,
  type ContinuityFacts,
  type MissingRowsCause,
  type FeedRecord,
  type SystemAndTimeline,
} from './continuity.ts';
import { judgeFailoverReadiness, type FailoverReadiness, type StandbyFacts } from './states/failover-readiness.ts';
import { lostTablesReason } from './states/lost-tables.ts';
import { addRemedy, type StopCause } from './states/stop-cause.ts';

/** The subscription in the global database. */
export type SubscriberFacts = {
  readonly isEnabled: boolean;
  readonly hasWorker: boolean;
  readonly slot: string | undefined;
  readonly tables: Readonly<Record<string, TableState>>;
  /** How often applying a change or copying a table has failed; undefined before PostgreSQL 15. */
  readonly errors: number | undefined;
  /** The number of replication conflicts of each kind; empty before PostgreSQL 18. */
  readonly conflicts: Readonly<Record<string, number>>;
  /** Why the global server cannot receive or apply changes; undefined if it can, or if the reason is not known. */
  readonly failure: StopCause | undefined;
  /** Why the initial copy of a table fails, while the changes of other tables arrive. */
  readonly copyFailure?: StopCause | undefined;
  readonly record: FeedRecord | undefined;
  /** The timeline of the global database. */
  readonly timeline: number;
};

/** The state of the region's primary: its slot, how it differs from the feed file, and its standbys. */
export type PublisherFacts = SystemAndTimeline & {
  readonly version: number;
  /** False if cfha's role lacks the privilege to see the standbys and the lag. The role then needs `pg_monitor`. */
  readonly mayMonitor: boolean;
  readonly differences: readonly SetupDifference[];
  readonly hasLostTables?: boolean;
  /** The region's address in the feed file, if the subscription connects to another one. */
  readonly newAddress?: string | undefined;
  readonly upgrade?: string | undefined;
  readonly slot: PublisherSlot | undefined;
  /** True if the region has a slot for the initial copy of a table. */
  readonly hasCopySlot: boolean;
  readonly walLimitBytes: number | undefined;
  /**
   * The average rate at which the region has written WAL since the statistics were reset; undefined before PostgreSQL 14.
   */
  readonly walBytesPerSecond: number | undefined;
  readonly standbys: readonly StandbyFacts[];
};

export type PublisherSlot = {
  readonly isActive: boolean;
  readonly walStatus: string;
  /** True if the primary is configured so that the slot is copied to the standbys. */
  readonly isCopiedToStandbys: boolean;
  /** The slot's database, if the feed file names another one. */
  readonly otherDatabase?: string | undefined;
  /**
   * The number of transactions in the backlog. The number is the age of the slot's catalog_xmin. PostgreSQL advances
   * that value only every 15 seconds, so the number is an upper bound.
   */
  readonly backlogTransactions: number | undefined;
  /** The region's current WAL write position, as a number of bytes. */
  readonly writtenBytes: number;
  /** WAL that the global server has not confirmed. */
  readonly backlogBytes: number;
  /**
   * The age of the backlog: the WAL sender's replay_lag, or the time since the slot became inactive; undefined if
   * neither is known.
   */
  readonly backlogSeconds: number | undefined;
  readonly retainedBytes: number;
  /** The bytes of WAL that the region can still write before the slot is lost; undefined without a limit. */
  readonly safeBytes: number | undefined;
};

/**
 * `lost`: the feed needs a new slot. `incomplete`: the slot works, but rows may differ. `absent`: there is no
 * subscription. `unknown`: the region cannot be read.
 */
export type FeedState =
  'streaming' | 'copying' | 'paused' | StopCause['state'] | 'lost' | 'incomplete' | 'absent' | 'unknown';

export type FeedStatus = {
  readonly region: number;
  readonly subscription: string;
  readonly state: FeedState;
  /** Why the feed is not streaming; undefined if it is. */
  readonly reason: string | undefined;
  readonly todo: string | undefined;
  readonly backlogBytes: number | undefined;
  readonly backlogSeconds: number | undefined;
  /** An upper bound for the number of transactions in the backlog. */
  readonly backlogTransactions: number | undefined;
  readonly retainedBytes: number | undefined;
  readonly walLimitBytes: number | undefined;
  /**
   * Seconds until the slot would be lost if the global database stopped receiving, at the region's average WAL write
   * rate.
   */
  readonly secondsToLimit: number | undefined;
  readonly failover: FailoverReadiness;
  readonly differences: readonly SetupDifference[];
  readonly errors: number | undefined;
  readonly conflicts: Readonly<Record<string, number>>;
  readonly tables: Readonly<Record<string, TableState>>;
};

/** The state of one region's feed, as read from the global database and from the region. */
export type StreamFacts = {
  readonly region: number;
  readonly subscription: string;
  readonly subscriber: SubscriberFacts | undefined;
  /** The facts of the region's primary, or in `readError` the reason why the region could not be read. */
  readonly publisher: PublisherFacts | { readonly readError: string };
};

export function computeFeedStatus(facts: StreamFacts): FeedStatus {
  const { region, subscription, subscriber, publisher } = facts;
  const { state, reason, todo } = judgeState(facts);
  return {
    region,
    subscription,
    state,
    reason,
    todo,
    ...('readError' in publisher ? unknownPublisherStatus : judgePublisher(publisher)),
    errors: subscriber?.errors,
    conflicts: subscriber?.conflicts ?? {},
    tables: subscriber?.tables ?? {},
  };
}

/** Returns the status of the tables that are published now, whatever the feed file selects. */
export function computePublishedStatus(facts: StreamFacts): FeedStatus {
  const { publisher } = facts;
  if ('readError' in publisher) return computeFeedStatus(facts);
  const differences = publisher.differences.filter(({ kind }) => !['unpublished', 'excluded', 'filter'].includes(kind));
  return computeFeedStatus({ ...facts, publisher: { ...publisher, differences } });
}

type PublisherStatus = Pick<
  FeedStatus,
  | 'backlogBytes'
  | 'backlogSeconds'
  | 'backlogTransactions'
  | 'retainedBytes'
  | 'walLimitBytes'
  | 'secondsToLimit'
  | 'failover'
  | 'differences'
>;

const unknownPublisherStatus: PublisherStatus = {
  backlogBytes: undefined,
  backlogSeconds: undefined,
  retainedBytes: undefined,
  walLimitBytes: undefined,
  backlogTransactions: undefined,
  secondsToLimit: undefined,
  differences: [],
  failover: { isReady: false, reason: 'the region does not answer' },
};

function judgePublisher(publisher: PublisherFacts): PublisherStatus {
  const { slot, walLimitBytes } = publisher;
  return {
    ...unknownPublisherStatus,
    ...(slot && measureBacklog(slot)),
    walLimitBytes,
    secondsToLimit: estimateSecondsToLimit(publisher),
    failover: judgeFailoverReadiness(publisher),
    differences: publisher.differences,
  };
}

function measureBacklog({ backlogBytes, backlogSeconds, backlogTransactions, retainedBytes }: PublisherSlot) {
  const backlog =
    backlogBytes === 0 ? { backlogSeconds: 0, backlogTransactions: 0 } : { backlogSeconds, backlogTransactions };
  return { backlogBytes, retainedBytes, ...backlog };
}

type Verdict = { readonly state: FeedState; readonly reason?: string; readonly todo?: string };

function judgeState({ region, subscription, subscriber, publisher }: StreamFacts): Verdict {
  if (subscriber === undefined)
    return {
      state: 'absent',
      reason: `the global database has no subscription ${subscription}`,
      todo: 'cfha feed init',
    };
  if ('readError' in publisher)
    return {
      state: 'unknown',
      reason: publisher.readError,
      todo: 'check the region: run cfha status on one of its nodes',
    };
  const repair = judgeMissingRows(region, subscriber, publisher);
  if (repair?.state === 'lost') return repair;
  return (
    judgeStoppedFeed(region, subscriber, publisher) ??
    judgeRunningFeed(region, publisher, judgeTables(region, subscriber, repair))
  );
}

/** Returns why the global database may lack rows of the region, with the remedy; undefined if no reason is known. */
function judgeMissingRows(region: number, subscriber: SubscriberFacts, publisher: PublisherFacts): Verdict | undefined {
  const { hasLostTables, newAddress } = publisher;
  const gap: MissingRowsCause | undefined =
    hasLostTables === true
      ? { state: 'lost', reason: lostTablesReason }
      : (findLostCopySlot(subscriber, publisher) ?? findMissingRowsCause(buildContinuityFacts(subscriber, publisher)));
  if (gap === undefined) return undefined;
  const repair = `cfha feed repair --region ${region}`;
  const todo =
    gap.state === 'lost' && newAddress !== undefined
      ? `correct the feed file, unless the region has moved to ${newAddress}: ${repair} --moved`
      : `compare all rows: ${repair}`;
  return { state: gap.state, reason: `${gap.reason}: rows may be missing in the global database`, todo };
}

/**
 * Returns the feed state `lost` if the slot of a table's initial copy was lost in a promotion. A table in the state `f`
 * of pg_subscription_rel (copy finished) catches up through a separate slot. Without that slot, the table's worker
 * fails at every retry.
 */
function findLostCopySlot(
  { tables, errors = 1, record }: SubscriberFacts,
  publisher: PublisherFacts,
): MissingRowsCause | undefined {
  const table = Object.keys(tables).find((name) => getOwn(tables, name) === 'f');
  const isLost = !publisher.hasCopySlot && errors > 0 && isPromotedSince(record, publisher);
  return isLost && table !== undefined
    ? { state: 'lost', reason: `the region was promoted during the copy of ${table}` }
    : undefined;
}

export function buildContinuityFacts({ record, timeline }: SubscriberFacts, region: PublisherFacts): ContinuityFacts {
  return { record, region, slot: region.slot, globalTimeline: timeline };
}

/** Returns why the subscription applies no changes, with the remedy; undefined if it is running. */
function judgeStoppedFeed(region: number, subscriber: SubscriberFacts, { slot }: PublisherFacts): Verdict | undefined {
  const { isEnabled, hasWorker, failure } = subscriber;
  if (!isEnabled) return judgePause(region, failure);
  if (failure !== undefined) return addRemedy(region, failure);
  if (hasWorker && slot?.isActive === true) return undefined;
  return addRemedy(region, { state: 'stopped', reason: 'the global server receives no changes' });
}

/** With `disable_on_error`, a feed that is only resumed pauses again at the same change. */
function judgePause(region: number, failure: StopCause | undefined): Verdict {
  const reason = 'the subscription is disabled';
  const todo = `cfha feed resume --region ${region}`;
  if (failure === undefined) return { state: 'paused', reason, todo };
  return {
    state: 'paused',
    reason: `${reason} after an error: ${failure.reason}`,
    todo: `${addRemedy(region, failure).todo}; then ${todo}`,
  };
}

/** A table that is not published yet must not hide the state `incomplete`, which starts the automatic repair. */
function judgeRunningFeed(region: number, { differences }: PublisherFacts, otherwise: Verdict): Verdict {
  const urgent = differences.filter(({ kind }) => otherwise.state !== 'incomplete' || kind !== 'unpublished');
  const reason = urgent.find(({ isFatal }) => isFatal)?.text;
  return reason === undefined ? otherwise : { state: 'schema', reason, todo: `cfha feed init --region ${region}` };
}

function judgeTables(region: number, { tables, copyFailure }: SubscriberFacts, repair: Verdict | undefined): Verdict {
  if (copyFailure !== undefined) return addRemedy(region, copyFailure);
  if (repair !== undefined) return repair;
  const copying = Object.values(tables).filter((table) => table !== 'r').length;
  if (copying === 0) return { state: 'streaming' };
  return { state: 'copying', reason: `${copying} of ${Object.keys(tables).length} tables are being copied` };
}

function estimateSecondsToLimit({ slot, walBytesPerSecond: rate = 0 }: PublisherFacts): number | undefined {
  const { safeBytes } = slot ?? {};
  return safeBytes === undefined || rate <= 0 ? undefined : Math.max(0, Math.floor(safeBytes / rate));
}

/**
 * Returns the exit code of `cfha feed status`. 0: healthy; 3: all feeds stream or copy, but a failover would stop a
 * feed; 4: a feed neither streams nor copies.
 */
export function selectExitCode(feeds: readonly FeedStatus[]): 0 | 3 | 4 {
  if (feeds.some(({ state }) => state !== 'streaming' && state !== 'copying')) return 4;
  return feeds.every(({ failover }) => failover.isReady) ? 0 : 3;
}
