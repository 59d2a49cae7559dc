// Decides whether the primary has all WAL of this node, by a comparison of both timeline histories. Pure.
// docs/decisions/0007.
import type { LoggedValues } from '../../../meta/logged-values.ts';
import {
  compareTimelineHistories,
  buildSegmentName,
  findSharedSpan,
  listSpansAfter,
  type TimelineHistory,
} from '../../../lib/postgres/wal/timeline-history.ts';
import { formatLsn, type Lsn } from '../../../lib/postgres/wal/lsn.ts';

/**
 * The result of comparing local WAL with the primary's, byte by byte. `other`: the bytes differ. `not there`: no WAL
 * was available to compare.
 */
export type ByteComparison = 'same' | 'other' | 'not there';

/**
 * The result of comparing this node's timelines and WAL with the primary's: a verdict, and the positions that support
 * the verdict.
 */
export type DivergenceEvidence =
  | {
      readonly verdict: 'same history';
      readonly timeline: number;
      readonly end: string;
      readonly primary: string;
      /**
       * True if a range of WAL was also compared byte by byte. False if that WAL was not available, for example because
       * the primary has removed it.
       */
      readonly bytes: boolean;
      /** The primary's error message if it has removed the WAL that this server would request first. */
      readonly walGone?: string | undefined;
    }
  | {
      readonly verdict: 'diverged';
      readonly timeline: number;
      /** The last LSN that both servers have in common. If that LSN is unknown: the earliest possible value. */
      readonly fork: string;
      /** Set if the last common LSN is unknown: the reason. */
      readonly forkUnknown?: string;
      readonly end: string;
      /** The number of bytes from `fork` to `end`. */
      readonly bytes: string;
      readonly systemId: string;
      readonly primary: string;
      readonly primaryTimeline: number;
      /** False if pg_rewind cannot find the differences. */
      readonly rewindable: boolean;
      /**
       * True if the server was not shut down cleanly. Crash recovery must run before a rewind, and moves the end of
       * WAL.
       */
      readonly crashed?: boolean;
    }
  | { readonly verdict: 'foreign system'; readonly local: string; readonly primary: string }
  | { readonly verdict: 'no primary'; readonly because: string }
  /** `sameSystem`: both servers have the same system identifier. `passing`: another attempt may succeed. */
  | { readonly verdict: 'unknown'; readonly because: string; readonly sameSystem?: boolean; readonly passing?: true };

/** The timeline history that the server at master_ip has reported. `silent`: why that server has not answered. */
export type PrimaryHistoryAnswer =
  { readonly answers: TimelineHistory; readonly inRecovery: boolean } | { readonly silent: string };

/** The timeline histories of both servers, before their WAL is compared. */
export type HistoriesToCompare = { readonly local: TimelineHistory; readonly other: PrimaryHistoryAnswer };

/**
 * Removes the newest timelines of a history if they have no WAL, that is, if they end at the LSN where they branched
 * off.
 */
export function removeEmptyTimelines(lineage: TimelineHistory): TimelineHistory {
  const parent = lineage.ancestors.at(-1);
  if (parent === undefined || parent.until < lineage.end) return lineage;
  return removeEmptyTimelines({ ...lineage, timeline: parent.timeline, ancestors: lineage.ancestors.slice(0, -1) });
}

/**
 * Returns the histories of data that were just rewound or cloned, without the WAL that they need but do not have yet.
 * pg_rewind makes them need all that the primary has inserted, and an idle primary reports that only when it has
 * flushed it, up to 15 s later. `written`: the end of the WAL in pg_wal.
 */
export function omitUnflushedWal({ local, other }: HistoriesToCompare, written: Lsn): HistoriesToCompare {
  if (!('answers' in other) || other.answers.timeline !== local.timeline) return { local, other };
  const { end } = other.answers;
  return { local: written <= end && end < local.end ? { ...local, end } : local, other };
}

/**
 * Returns the range of the primary's WAL to compare with the local WAL. The bytes in that range are equal if both
 * servers really share the timeline. `written`: the end of the WAL in pg_wal. The range never passes `written`,
 * although `local.end` can be later: after a rewind or a base backup, the data need WAL that pg_wal lacks.
 */
export function findRangeToCompare(
  { local, other }: HistoriesToCompare,
  { written, segmentBytes }: { readonly written: Lsn; readonly segmentBytes: number },
): WalRange | undefined {
  const both = 'answers' in other && !other.inRecovery ? findSharedSpan(local, other.answers) : undefined;
  if (both === undefined) return undefined;
  const to = written < both.to ? written : both.to;
  if (to <= both.from) return undefined;
  const begin = to - 1n - ((to - 1n) % BigInt(segmentBytes));
  const file = buildSegmentName(both.timeline, begin, segmentBytes);
  return { file, begin, from: both.from > begin ? both.from : begin, to };
}

/**
 * The LSNs from `from` to `to` within one segment. `file`: the name of that segment. `begin`: the first LSN of that
 * segment.
 */
export type WalRange = { readonly file: string; readonly begin: Lsn; readonly from: Lsn; readonly to: Lsn };

/**
 * Returns whether the data of this node have diverged from the primary's. `restartOnPromote`: restart_on_promote is
 * set. A promotion by a restart keeps the timeline, so equal timelines do not prove equal WAL.
 */
export function judgeDivergence(
  { local, other }: HistoriesToCompare,
  bytes: ByteComparison,
  restartOnPromote: boolean,
): DivergenceEvidence {
  if ('silent' in other) return { verdict: 'no primary', because: other.silent };
  if (other.inRecovery) return { verdict: 'no primary', because: 'the server at master_ip is a standby' };
  const primary = other.answers;
  const both = findSharedSpan(local, primary);
  if (both !== undefined) return judgeSharedTimeline({ local, primary }, both, { bytes, restartOnPromote });
  return local.systemId === primary.systemId
    ? { verdict: 'unknown', because: 'this node and the primary have no timeline in common' }
    : { verdict: 'foreign system', local: local.systemId, primary: primary.systemId };
}

type SharedTimeline = NonNullable<ReturnType<typeof findSharedSpan>>;

function judgeSharedTimeline(
  pair: HistoryPair,
  both: SharedTimeline,
  { bytes, restartOnPromote }: { bytes: ByteComparison; restartOnPromote: boolean },
): DivergenceEvidence {
  const { relation } = compareTimelineHistories(pair.local, pair.primary);
  const isUnproven = bytes === 'not there' && restartOnPromote && relation !== 'within';
  // Two servers have written different WAL under one timeline number, or may have done so. The point of divergence is
  // unknown, so the start of that timeline is assumed.
  if (bytes === 'other' || isUnproven)
    return buildDivergedEvidence(pair, {
      fork: both.from,
      forkUnknown: describeUnknownFork(both.timeline, restartOnPromote),
      rewindable: false,
    });
  // A rewind needs different timeline numbers. With equal numbers, pg_rewind assumes that the servers have not
  // diverged, and does nothing.
  const rewindable = relation === 'diverged' && pair.local.timeline !== pair.primary.timeline;
  return relation === 'within'
    ? buildSameHistoryEvidence(pair, bytes, restartOnPromote)
    : buildDivergedEvidence(pair, { fork: both.to, rewindable });
}

function describeUnknownFork(timeline: number, restartOnPromote: boolean): string {
  return restartOnPromote
    ? `restart_on_promote=true starts no new timeline`
    : `two servers have written a timeline ${timeline}`;
}

type HistoryPair = { readonly local: TimelineHistory; readonly primary: TimelineHistory };

function buildSameHistoryEvidence(
  { local, primary }: HistoryPair,
  bytes: ByteComparison,
  restartOnPromote: boolean,
): DivergenceEvidence {
  if (bytes !== 'same' && restartOnPromote)
    return {
      verdict: 'unknown',
      because: 'restart_on_promote keeps the timeline, and the primary no longer has the WAL to compare with',
    };
  return {
    verdict: 'same history',
    timeline: local.timeline,
    end: formatLsn(local.end),
    primary: `timeline ${primary.timeline} at ${formatLsn(primary.end)}`,
    bytes: bytes === 'same',
  };
}

/** The LSN at which this node's WAL diverges from the primary's, and whether pg_rewind can undo the divergence. */
type ForkPoint = { readonly fork: Lsn; readonly forkUnknown?: string; readonly rewindable: boolean };

function buildDivergedEvidence({ local, primary }: HistoryPair, { fork, ...parted }: ForkPoint): DivergenceEvidence {
  const first = listSpansAfter(local, fork)[0];
  return {
    verdict: 'diverged',
    timeline: first?.timeline ?? local.timeline,
    fork: formatLsn(fork),
    end: formatLsn(local.end),
    bytes: `${local.end - fork}`,
    systemId: local.systemId,
    primary: `timeline ${primary.timeline} at ${formatLsn(primary.end)}`,
    primaryTimeline: primary.timeline,
    ...parted,
  };
}

/**
 * Returns the name of the folder in which the diverged WAL is saved before a rewind or clone. Each divergence has its
 * own folder.
 */
export function buildPreservedWalName({
  timeline,
  fork,
}: {
  readonly timeline: number;
  readonly fork: string;
}): string {
  return `${timeline}-${fork.replace('/', '_')}`;
}

/**
 * The suffix of the attribute `evidence` if the last common LSN is unknown. The number of diverged bytes in the
 * attribute is then an upper limit.
 */
export const unknownForkSuffix = 'fork-unknown';

export function describeLocalOnlyWal({ bytes, timeline, fork, end, forkUnknown }: DivergedEvidence): string {
  return forkUnknown === undefined
    ? `${bytes} bytes of WAL exist only on this node (timeline ${timeline}, ${fork} to ${end})`
    : `WAL exists only on this node, from an unknown point of timeline ${timeline} (${forkUnknown}) to ${end}`;
}

type DivergedEvidence = Extract<DivergenceEvidence, { verdict: 'diverged' }>;

/**
 * Returns the comparison's result as the machine-readable value of the attribute `evidence`, which shows why a start
 * was refused. Returns undefined if the primary has all WAL of this node.
 */
export function formatEvidenceAttribute(evidence: DivergenceEvidence): string | undefined {
  switch (evidence.verdict) {
    case 'diverged':
      return `diverged ${evidence.bytes} ${evidence.timeline} ${evidence.fork} ${evidence.end}${evidence.forkUnknown === undefined ? '' : ` ${unknownForkSuffix}`}`;
    case 'foreign system':
      return `foreign ${evidence.local} ${evidence.primary}`;
    case 'unknown':
    case 'no primary':
      return `unknown ${describeEvidence(evidence)}`;
    case 'same history':
      return undefined;
  }
}

/** Returns the result of the comparison for the history. */
export function measureLoss(evidence: DivergenceEvidence | undefined): LoggedValues {
  if (evidence?.verdict === 'same history') return { lostBytes: 0 };
  const isKnown = evidence?.verdict === 'diverged' && evidence.forkUnknown === undefined;
  return { lostBytes: isKnown ? Number(evidence.bytes) : null };
}

/** Returns the result of the comparison as one line, for the log. */
export function describeEvidence(evidence: DivergenceEvidence): string {
  switch (evidence.verdict) {
    case 'same history':
      return `the WAL here ends at ${evidence.end} on timeline ${evidence.timeline}, and the primary (${evidence.primary}) has all of it${evidence.bytes ? ', byte for byte' : ''}`;
    case 'diverged':
      return `${describeLocalOnlyWal(evidence)}; the primary is on ${evidence.primary}`;
    case 'foreign system':
      return `the data directory is of system ${evidence.local}, the primary of system ${evidence.primary}`;
    case 'no primary':
      return `there is no primary: ${evidence.because}`;
    case 'unknown':
      return evidence.because;
  }
}
