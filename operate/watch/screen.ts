// The screen of `cfha status --watch`, as lines for a terminal of any size. Pure.
import { formatSize } from '../../lib/units/size.ts';
import { unknownWriteCode } from '../../meta/status-problems.ts';
import { wrapWords } from '../../lib/host/text-box.ts';
import { isSynchronousStatus } from '../../meta/attributes.ts';
import { readCause } from '../status/answer.ts';
import { describeVerdict, type StatusObject } from '../observation/status-object.ts';

export type WatchedRegion = {
  /** Empty for the region of this node. */
  readonly name: string;
  /** The last report; undefined until there is one. */
  readonly report: StatusObject | undefined;
  /** Why there is no newer report; undefined while the region answers. */
  readonly problem: string | undefined;
  /** When the last report came, in ms since 1970. */
  readonly atMs: number;
};

export type WatchEvent = { readonly atMs: number; readonly region: string; readonly says: string };

export type ScreenSize = { readonly columns: number; readonly rows: number };

const labelWidth = 12;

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
 * Returns at most `rows` lines: the status of the regions, followed by the latest events. A single region is shown in full; several regions
 * get one line each.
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

function formatVerdict({ report, problem }: WatchedRegion): string {
  if (problem !== undefined) return 'NO ANSWER';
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
  return report.todo === 'nothing' ? primary : `${primary}; ${report.todo}`;
}

/** Returns the lines of one region. */
export function formatRegion(region: WatchedRegion, columns: number, nowMs: number): readonly string[] {
  const { name, report, problem, atMs } = region;
  const stale =
    problem === undefined || report === undefined
      ? ''
      : `; the status below is ${formatElapsedSeconds(atMs, nowMs)} old`;
  const rows: readonly Row[] = [
    [name === '' ? 'Region' : name, `${formatVerdict(region)}${stale}`],
    ...(problem === undefined ? [] : [['No answer', problem] as const]),
    ...(report === undefined ? [] : listRows(report)),
  ];
  const lines = rows.flatMap(([label, text]) =>
    wrapWords(text, columns - labelWidth).map((line, n) => (n === 0 ? label : '').padEnd(labelWidth) + line),
  );
  return report === undefined ? lines : [...lines, '', ...report.nodes.map(formatNode)];
}

type Row = readonly [label: string, text: string];

function listRows({ problems, warnings, todo, ...report }: StatusObject): readonly Row[] {
  return [
    ['Writable', describeWritability(report)],
    ['Would lose', describeLoss(report)],
    ...problems.map(({ code, says }): Row => ['Problem', `${readCause({ says })} (${code})`]),
    ...warnings.map(({ code, says }): Row => ['Warning', `${says} (${code})`]),
    ['To do', todo],
  ];
}

function describeLoss({ loss_bytes: loss, nodes }: Pick<StatusObject, 'loss_bytes' | 'nodes'>): string {
  if (
    nodes.some((node) => node.online && node.role === 'standby' && isSynchronousStatus(node.data_status ?? undefined))
  )
    return 'nothing acknowledged';
  return loss === null ? 'unknown' : `${formatSize(loss)} and the writes during the failure itself`;
}

type Writability = Pick<StatusObject, 'writable' | 'not_writable' | 'primary' | 'address'>;

function describeWritability({ writable, not_writable: reason, primary, address }: Writability): string {
  if (!writable) return `${reason === unknownWriteCode ? 'unknown' : 'no'} (${reason ?? 'unknown'})`;
  return `yes, at ${address ?? 'its own address'} (${primary ?? ''})`;
}

function formatElapsedSeconds(sinceMs: number, nowMs: number): string {
  return `${Math.round((nowMs - sinceMs) / 1000)} s`;
}

function formatNode(node: StatusObject['nodes'][number]): string {
  const role = node.online ? (node.in_standby ? 'in standby' : (node.role ?? 'stopped')) : 'offline';
  const lag = node.lag_bytes === null ? '' : `${formatSize(node.lag_bytes)} behind`;
  const failures = node.failures === 0 ? '' : `failures: ${node.failures}`;
  const words = [role, node.answers ? '' : 'no answer', node.status, node.data_status, lag, failures];
  return `${node.name.padEnd(labelWidth)}${words.filter((word) => word !== null && word !== '').join(', ')}`;
}
