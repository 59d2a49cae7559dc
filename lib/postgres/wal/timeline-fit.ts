// Tests whether a server can recover from its present data to a target timeline. PostgreSQL makes the same test at
// startup, and does not start if the test fails. Source: PostgreSQL src/backend/access/transam/xlogrecovery.c, "is not
// a child of this server's history".
import { findTimelineAt, type EarlierTimeline, type TimelineHistory } from './timeline-history.ts';
import { formatLsn, parseLsn } from './lsn.ts';
import type { TimelinePosition, ControlPositions } from '../data/control-file.ts';

export type HistoryFile = { readonly timeline: number; readonly ancestors: readonly EarlierTimeline[] };

/**
 * Returns why a server with this pg_control cannot recover to the timeline of a history file; undefined if the server
 * can.
 */
export function findTimelineMismatch(
  { timeline, ancestors }: HistoryFile,
  { checkpoint, minRecovery }: ControlPositions,
): string | undefined {
  const line = { systemId: '', timeline, ancestors, end: 0n };
  // The minimum recovery point is the LSN after a record, so the timeline of the preceding byte is checked.
  const positions = [checkpoint, ...(minRecovery === undefined ? [] : [{ ...minRecovery, at: minRecovery.at - 1n }])];
  const position = positions.find((one) => findTimelineAt(line, one.at) !== one.timeline);
  return position && describeMismatch({ timeline, ancestors }, position);
}

function describeMismatch({ ancestors }: HistoryFile, { timeline, at }: TimelinePosition): string {
  const left = ancestors.find((branch) => branch.timeline === timeline);
  const past =
    left === undefined
      ? `does not descend from timeline ${timeline}`
      : `forked from timeline ${timeline} at ${formatLsn(left.until)}`;
  return `its timeline ${past}, but this server's data are on timeline ${timeline} at ${formatLsn(at)}`;
}

/** Returns an error message if the timeline is not in the primary's history; undefined if it is. */
export function describeForeignTimeline(primary: TimelineHistory, { timeline }: HistoryFile): string | undefined {
  const own = timeline === primary.timeline || primary.ancestors.some((branch) => branch.timeline === timeline);
  return own
    ? undefined
    : `its timeline is not in the history of the primary, which is on timeline ${primary.timeline} at ${formatLsn(primary.end)}`;
}

/**
 * Returns an error message if the primary has bypassed the timeline of `history`; otherwise undefined. Bypassed means
 * that the primary's WAL continues on the parent timeline beyond the LSN where this timeline forks. Such a timeline can
 * never become part of the primary's history.
 */
export function describeBypassedTimeline(primary: TimelineHistory, history: HistoryFile): string | undefined {
  const others = [...primary.ancestors, { timeline: primary.timeline, until: primary.end }];
  const parent = history.ancestors.at(-1);
  const theirs = others.find((branch) => branch.timeline === parent?.timeline);
  return parent !== undefined && theirs !== undefined && theirs.until > parent.until
    ? describeForeignTimeline(primary, history)
    : undefined;
}

/**
 * The environment variable that passes the primary's timeline history to restore_command. The value is set when the
 * standby starts.
 */
export const primaryHistoryVariable = 'CFHA_PRIMARY';

/**
 * Formats a timeline history as `SYSTEM_ID TIMELINE END_LSN`, followed by `TIMELINE@END_LSN` for each earlier timeline.
 */
export function formatTimelineSummary({ systemId, timeline, end, ancestors }: TimelineHistory): string {
  const before = ancestors.map((branch) => `${branch.timeline}@${formatLsn(branch.until)}`);
  return [systemId, timeline, formatLsn(end), ...before].join(' ');
}

/** Returns the timeline history from a text that `formatTimelineSummary` has built; undefined for any other text. */
export function parseTimelineSummary(text: string): TimelineHistory | undefined {
  const [, systemId, id, at, rest = ''] = /^(\d{1,20}) (\d{1,10}) (\S+)((?: \d{1,10}@\S+)*)$/.exec(text) ?? [];
  const end = parseLsn(at ?? '');
  const ancestors = rest.trim().split(' ').filter(Boolean).map(parseEarlierTimeline);
  if (systemId === undefined || end === undefined || ancestors.includes(undefined)) return undefined;
  return { systemId, timeline: Number(id), end, ancestors: ancestors.flatMap((branch) => branch ?? []) };
}

function parseEarlierTimeline(text: string): EarlierTimeline | undefined {
  const [id = '', at = ''] = text.split('@');
  const until = parseLsn(at);
  return until === undefined ? undefined : { timeline: Number(id), until };
}
