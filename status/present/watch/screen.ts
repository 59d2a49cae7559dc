// The screen of `cfha status --watch`, as lines for a terminal of any size: the status, and what has changed. Pure.
import { unknownWriteCode } from '../../../meta/status/problems.ts';
import { formatBriefTodo, describeVerdict, type StatusObject } from '../../report/status-object.ts';
import { formatAnswer, formatStatus } from '../status-text.ts';

export type WatchedRegion = {
  /** Empty for the region of this node. */
  readonly name: string;
  /** The last report; undefined until there is one. */
  readonly report: StatusObject | undefined;
  /** Why there is no newer report; undefined while the region answers. */
  readonly problem: string | undefined;
  /** When the last report came, in ms since 1970. */
  readonly atMs: number;
  readonly verbose?: boolean;
  readonly slow?: boolean | undefined;
};

export type WatchEvent = { readonly atMs: number; readonly region: string; readonly says: string };

export type ScreenSize = { readonly columns: number; readonly rows: number };

/** Returns a sort key: higher is worse. A region that does not answer ranks between the exit codes 3 and 4. */
const rankSeverity = ({ problem, report }: WatchedRegion): number =>
  problem === undefined ? (report?.code ?? 0) : 3.5;

/** Each press of the key `s` selects the next sort order. */
const sortOrders = [
  ['as listed', () => 0],
  ['worst first', (a: WatchedRegion, b: WatchedRegion) => rankSeverity(b) - rankSeverity(a)],
  ['by name', (a: WatchedRegion, b: WatchedRegion) => a.name.localeCompare(b.name)],
] as const;

/**
 * Returns at most `rows` lines: the status of the regions, followed by the latest events. A single region is shown in
 * full; several regions get one line each.
 */
export function formatScreen(
  regions: readonly WatchedRegion[],
  events: readonly WatchEvent[],
  { columns, rows, nowMs, sortings = 0 }: ScreenSize & { readonly nowMs: number; readonly sortings?: number },
): readonly string[] {
  const [only] = regions;
  const [order, compare] = sortOrders[sortings % sortOrders.length] ?? sortOrders[0];
  const keys = regions.length > 1 ? `s: sort (${order})  q: quit` : 'q: quit';
  const state =
    regions.length === 1 && only !== undefined
      ? formatRegion(only, columns, nowMs)
      : regions.toSorted(compare).map((region) => formatRegionLine(region, nowMs));
  const head = `cfha status --watch   ${formatTime(nowMs)}`;
  const top = [`${head}${keys.padStart(Math.max(8, columns - head.length))}`, '', ...state, ''].slice(0, rows);
  const latest = events.slice(-Math.max(0, rows - top.length)).toReversed();
  const recorded = latest.map(({ atMs, region, says }) =>
    [formatTime(atMs), regions.length > 1 ? region : '', says].filter((word) => word !== '').join('  '),
  );
  return [...top, ...(events.length === 0 ? ['no change since the start'] : recorded)].slice(0, rows);
}

/** Returns the local time, such as `13:00:09`. */
function formatTime(ms: number): string {
  return new Date(ms).toTimeString().slice(0, 8);
}

function formatVerdict({ report, problem, slow }: WatchedRegion): string {
  if (problem !== undefined) return slow === true ? 'SLOW' : 'NO ANSWER';
  return report === undefined ? 'asking' : describeVerdict(report);
}

function formatRegionLine(region: WatchedRegion, nowMs: number): string {
  return `${region.name.padEnd(16)} ${formatVerdict(region).padEnd(16)} ${describeRegion(region, nowMs)}`;
}

function describeRegion({ report, problem, atMs }: WatchedRegion, nowMs: number): string {
  if (problem !== undefined)
    return report === undefined ? problem : `${problem} (last answer ${formatElapsedSeconds(atMs, nowMs)} ago)`;
  if (report === undefined) return '';
  const primary = report.primary === null ? 'no primary' : `primary ${report.primary}`;
  if (report.change !== null) return `${primary}; ${report.change.phase} of ${report.change.node}`;
  return primary + formatBriefTodo(report);
}

/** Returns the lines of one region. */
function formatRegion(region: WatchedRegion, columns: number, nowMs: number): readonly string[] {
  const { name, report, problem, atMs } = region;
  const stale =
    problem === undefined || report === undefined
      ? ''
      : `; the status below is ${formatElapsedSeconds(atMs, nowMs)} old`;
  return [
    ...formatAnswer(name === '' ? 'Region' : name, [`${formatVerdict(region)}${stale}`], columns),
    ...formatAnswer('No answer', [problem], columns),
    ...(report === undefined ? [] : formatStatus(report, { columns, verbose: region.verbose }).trimEnd().split('\n')),
  ];
}

function formatElapsedSeconds(sinceMs: number, nowMs: number): string {
  return `${Math.round((nowMs - sinceMs) / 1000)} s`;
}

/** Returns one message for each change; empty for the first report. */
export function describeChanges(before: StatusObject | undefined, after: StatusObject): readonly string[] {
  if (before === undefined) return [];
  const known = listProblems(before);
  const present = listProblems(after);
  return [
    ...describeWritability(before, after),
    ...describeNewPhase(before, after),
    ...present.filter((problem) => !known.includes(problem)).map((problem) => `problem: ${problem}`),
    ...known.filter((problem) => !present.includes(problem)).map((problem) => `solved: ${problem}`),
  ];
}

function describeWritability(before: StatusObject, after: StatusObject): readonly string[] {
  const { writable, not_writable: reason, primary } = after;
  const doubt = reason === unknownWriteCode ? 'it is unknown whether clients can write' : 'clients cannot write';
  const message = writable ? 'clients can write again' : `${doubt} (${reason ?? 'unknown'})`;
  return [
    ...(before.writable === writable && (before.code === 4) === (after.code === 4) ? [] : [message]),
    ...(primary === null || before.primary === primary ? [] : [`the primary is ${primary}`]),
  ];
}

function describeNewPhase(before: StatusObject, { change }: StatusObject): readonly string[] {
  return change === null || change.phase === before.change?.phase
    ? []
    : [`${change.phase} of ${change.node} has started`];
}

function listProblems({ problems, warnings }: StatusObject): readonly string[] {
  const lasting = [...problems, ...warnings].filter(({ code }) => code !== 'CHANGE_UNDER_WAY');
  return [...new Set(lasting.map(({ code, node }) => (node === null ? code : `${code}, ${node}`)))];
}
