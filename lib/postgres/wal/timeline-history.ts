// Reads timeline histories, and compares the histories of two servers to find a divergence.
// https://www.postgresql.org/docs/current/continuous-archiving.html#BACKUP-TIMELINES
import { OperationalError } from '../../host/processes/exec.ts';
import { parseLsn, type Lsn } from './lsn.ts';

/** An earlier timeline and the LSN where the next one begins. */
export type EarlierTimeline = { readonly timeline: number; readonly until: Lsn };

export type TimelineHistory = {
  readonly systemId: string;
  readonly timeline: number;
  /** The end of WAL. */
  readonly end: Lsn;
  /** The earlier timelines, oldest first. */
  readonly ancestors: readonly EarlierTimeline[];
};

export type HistoryRelation =
  /** The other server has all WAL of this server, according to timelines and LSNs. */
  | { readonly relation: 'within' }
  /** The two servers have different WAL after the LSN `fork`. */
  | { readonly relation: 'diverged'; readonly timeline: number; readonly fork: Lsn }
  /** This server has more WAL than the other one on the same timeline. */
  | { readonly relation: 'ahead' }
  | { readonly relation: 'unrelated' };

/**
 * Returns the earlier timelines from the text of a timeline history file. Each line has a timeline, the LSN of its end
 * and a reason; `#` starts a comment (PostgreSQL: timeline.c, readTimeLineHistory).
 */
export function parseHistoryFile(text: string): readonly EarlierTimeline[] {
  return parseHistoryLines(text, isLaterTimeline);
}

/**
 * Returns the timelines that a recovery really follows. Unlike `parseHistoryFile`, accepts the file of a recovery that
 * ended before its target timeline began (see `correctLastParent`). The files of all later timelines inherit that line.
 */
export function parseFollowedHistory(text: string): readonly EarlierTimeline[] {
  return parseHistoryLines(text, (branch, before) => branch.timeline > before.timeline).reduce<EarlierTimeline[]>(
    (followed, { timeline, until }) => [
      ...followed.filter((one) => one.until <= until),
      { timeline: followed.find((one) => one.until > until)?.timeline ?? timeline, until },
    ],
    [],
  );
}

function parseHistoryLines(text: string, mayFollow: typeof isLaterTimeline): readonly EarlierTimeline[] {
  const lines = text.split('\n').filter((line) => line.trim() !== '' && !line.trim().startsWith('#'));
  return lines.reduce<EarlierTimeline[]>((branches, line) => {
    const [id, at] = line.trim().split(/\s+/);
    const timeline = /^\d{1,10}$/.test(id ?? '') ? Number(id) : 0;
    const until = parseLsn(at ?? '');
    const last = branches.at(-1);
    if (timeline < 1 || until === undefined || (last !== undefined && !mayFollow({ timeline, until }, last)))
      throw new OperationalError(`invalid line in a timeline history: ${JSON.stringify(line.slice(0, 100))}`);
    branches.push({ timeline, until });
    return branches;
  }, []);
}

function isLaterTimeline(branch: EarlierTimeline, before: EarlierTimeline): boolean {
  return branch.timeline > before.timeline && branch.until >= before.until;
}

/**
 * Returns the text of the history file that a recovery has just written, with the timeline on which the recovery really
 * ended.
 *
 * PostgreSQL records the recovery's target timeline as the parent, even if the recovery stopped before that timeline
 * began (xlog.c, StartupXLOG). The last line then has a lower LSN than the line before. pg_rewind would take a wrong
 * point of divergence from such a file, so `parseHistoryFile` refuses it.
 */
export function correctLastParent(text: string): string {
  const lines = text.trimEnd().split('\n');
  const [, lsn = '', rest = ''] = /^\d+\t(\S+)(.*)$/.exec(lines.pop() ?? '') ?? [];
  const end = parseLsn(lsn);
  const parent =
    end === undefined ? undefined : parseFollowedHistory(lines.join('\n')).find(({ until }) => until > end);
  if (parent === undefined) return text;
  const parentLine = lines.findIndex((line) => Number.parseInt(line) === parent.timeline);
  return [...lines.slice(0, parentLine), `${parent.timeline}\t${lsn}${rest}`, ''].join('\n');
}

export function buildHistoryFileName(timeline: number): string {
  return `${formatHexDigits(timeline)}.history`;
}

export function buildSegmentName(timeline: number, at: Lsn, segmentBytes: number): string {
  const number = at / BigInt(segmentBytes);
  const perLog = 0x100000000n / BigInt(segmentBytes);
  return `${formatHexDigits(timeline)}${formatHexDigits(number / perLog)}${formatHexDigits(number % perLog)}`;
}

function formatHexDigits(value: number | bigint): string {
  return value.toString(16).toUpperCase().padStart(8, '0');
}

/** A range of WAL on one timeline. `from` is included, `to` is not. */
export type WalSpan = { readonly timeline: number; readonly from: Lsn; readonly to: Lsn };

export function listTimelineSpans({ ancestors, timeline, end }: TimelineHistory): readonly WalSpan[] {
  return [...ancestors, { timeline, until: end }].map(({ timeline: id, until }, n) => ({
    timeline: id,
    from: ancestors[n - 1]?.until ?? 0n,
    to: until,
  }));
}

export function findTimelineAt(history: TimelineHistory, at: Lsn): number {
  return listTimelineSpans(history).find(({ from, to }) => from <= at && at < to)?.timeline ?? history.timeline;
}

export function listSpansAfter(history: TimelineHistory, fork: Lsn): readonly WalSpan[] {
  return listTimelineSpans(history)
    .filter(({ to }) => to > fork)
    .map((span) => ({ ...span, from: span.from > fork ? span.from : fork }));
}

/**
 * Returns how the WAL of the local server relates to the other server's WAL. The result is `unrelated` for another
 * database cluster.
 */
export function compareTimelineHistories(local: TimelineHistory, other: TimelineHistory): HistoryRelation {
  const last = findLastSharedTimeline(local, other);
  return last === undefined ? { relation: 'unrelated' } : classifyHistoryRelation(last, last.ends);
}

/**
 * Returns the last range of WAL that both servers have, according to timelines and LSNs; undefined if they have none in
 * common.
 */
export function findSharedSpan(local: TimelineHistory, other: TimelineHistory): WalSpan | undefined {
  const last = findLastSharedTimeline(local, other);
  return last && { ...last.mine, to: last.mine.to < last.yours.to ? last.mine.to : last.yours.to };
}

type LastSharedTimeline = { readonly mine: WalSpan; readonly yours: WalSpan; readonly ends: CurrentTimelineFlags };

/** Returns the last timeline that both servers have; undefined if they have none in common. */
function findLastSharedTimeline(local: TimelineHistory, other: TimelineHistory): LastSharedTimeline | undefined {
  const ours = listTimelineSpans(local);
  const theirs = listTimelineSpans(other);
  const last = ours.findLastIndex((_, n) =>
    ours.slice(0, n + 1).every((one, m) => hasSameTimelineAndStart(one, theirs[m])),
  );
  const mine = ours[last];
  const yours = theirs[last];
  if (local.systemId !== other.systemId || mine === undefined || yours === undefined) return undefined;
  return { mine, yours, ends: { ours: last === ours.length - 1, theirs: last === theirs.length - 1 } };
}

/**
 * For the local server (`ours`) and the other server (`theirs`): true if the last shared timeline is its current
 * timeline.
 */
type CurrentTimelineFlags = { readonly ours: boolean; readonly theirs: boolean };

/**
 * Compares the ends of the last common timeline. `ends`: whether that timeline is also the current timeline of each
 * server.
 */
function classifyHistoryRelation(
  { mine, yours }: { mine: WalSpan; yours: WalSpan },
  ends: CurrentTimelineFlags,
): HistoryRelation {
  if (ends.ours && mine.to <= yours.to) return { relation: 'within' };
  // The local server has more WAL on the timeline that both servers are on. Either the other server has lost WAL, or
  // two servers have written this timeline. pg_rewind repairs neither case, because it detects a divergence only by
  // different timelines.
  if (ends.ours && ends.theirs) return { relation: 'ahead' };
  return { relation: 'diverged', timeline: mine.timeline, fork: mine.to < yours.to ? mine.to : yours.to };
}

/** Returns true if two spans have the same timeline and the same start. The ends may differ. */
function hasSameTimelineAndStart(a: WalSpan, b: WalSpan | undefined): boolean {
  return a.timeline === b?.timeline && a.from === b.from;
}
