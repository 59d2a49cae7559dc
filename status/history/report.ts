// The text and the JSON of `cfha history`: its events, and the recorded changes.
import { formatDifference } from '../../lib/changes/difference.ts';
import type { ChangeEntry } from '../../lib/changes/entry.ts';
import { describeOwner, describeStep, formatCall } from '../../lib/changes/work.ts';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { formatLocalTime } from '../judge/cluster/pause-text.ts';
import type { HistoryEntry } from './entry.ts';

export const entryKindLabels: Readonly<Record<HistoryEntry['kind'], string>> = {
  failover: 'failover',
  switchover: 'switchover',
  restart: 'restart of the primary',
  start: 'start of the region',
  fencing: 'fencing',
  rejoin: 'rejoin',
  refusal: 'refusal',
};

/** Returns the time from the first phase to the last one, in ms; undefined with fewer than two phases. */
export function calculateDurationMs({ phases }: Pick<HistoryEntry, 'phases'>): number | undefined {
  return phases.length < 2 ? undefined : phases.reduce((sum, { tookMs }) => sum + tookMs, 0);
}

export function formatHistory(entries: readonly HistoryEntry[]): string {
  return entries.length === 0 ? 'no event is recorded in this period\n' : entries.map(formatEntry).join('\n');
}

/** The explanation of a refusal's code is about a region without a primary, so it does not fit one with a winner. */
function describeCauseWithCode(entry: HistoryEntry): string {
  const { code, winner } = entry;
  return `${describeCause(entry)}${code === undefined || winner !== undefined ? '' : ` (cfha explain ${code})`}`;
}

function describeCause({ cause, node, winner }: HistoryEntry): string {
  return winner === undefined ? cause : `${node} may have lacked WAL, and has left the promotion to ${winner}`;
}

function formatEntry(entry: HistoryEntry): string {
  const { kind, atMs, node, from, by, phases, loss } = entry;
  const duration = calculateDurationMs(entry);
  const nodes = from === undefined || from === node ? node : `${from} to ${node}`;
  const steps = phases
    .map(({ phase, tookMs }, n) => (n === 0 ? phase : `${phase} after ${(tookMs / 1000).toFixed(1)} s`))
    .join(', ');
  const rows = [
    ['Cause', describeCauseWithCode(entry)],
    ['Started by', by],
    ['Phases', phases.length < 2 ? '' : steps],
    ['Lost', loss?.says ?? ''],
  ].filter(([, text]) => text !== '');
  const title = `${formatLocalTime(atMs)}  ${entryKindLabels[kind]}: ${nodes}${duration === undefined ? '' : `, ${(duration / 1000).toFixed(1)} s`}`;
  return `${title}\n${rows.map(([name = '', text = '']) => `  ${`${name}:`.padEnd(12)}${cleanLine(text, 400)}\n`).join('')}`;
}

/** Returns the entries as one JSON object per line. Times are in UTC, durations in ms. */
export function formatHistoryJson(entries: readonly HistoryEntry[]): string {
  return entries.map((entry) => `${JSON.stringify(buildEntryJson(entry))}\n`).join('');
}

export function buildEntryJson(entry: HistoryEntry) {
  const { kind, atMs, node, from = null, code = null, by, phases, loss } = entry;
  return {
    event: kind,
    at: new Date(atMs).toISOString(),
    node,
    from,
    code,
    cause: describeCause(entry),
    by,
    duration_ms: calculateDurationMs(entry) ?? null,
    phases: phases.map(({ phase, atMs: at, tookMs }) => ({ phase, at: new Date(at).toISOString(), took_ms: tookMs })),
    lost_bytes: loss?.bytes ?? null,
    loss: loss?.says ?? null,
  };
}

function describeOutcome({ outcome, step, beganMs, writtenMs }: ChangeEntry): string {
  const place = step === undefined || outcome === 'done' ? '' : `, at ${describeStep(step)}`;
  return outcome === undefined
    ? `none recorded: the command still runs or has died${place}`
    : `${outcome} after ${Math.round((writtenMs - beganMs) / 1000)} s${place}`;
}

export function formatChange(change: ChangeEntry): string {
  const { beganMs, differences = [] } = change;
  const formatRow = (label: string, text: string): string => `  ${label.padEnd(12)}${cleanLine(text, 400)}\n`;
  return [
    `${formatLocalTime(beganMs)}  ${cleanLine(formatCall(change))}\n`,
    formatRow('Started by:', describeOwner(change)),
    ...differences.map((one, n) => formatRow(n === 0 ? 'Changed:' : '', formatDifference(one))),
    formatRow('Outcome:', describeOutcome(change)),
  ].join('');
}

function formatChangeJson(change: ChangeEntry): string {
  const { id, command, args, by, from = null, summary = '', step, outcome = null, differences = [] } = change;
  const times = {
    at: new Date(change.beganMs).toISOString(),
    ended: outcome && new Date(change.writtenMs).toISOString(),
  };
  const changed = differences.map(({ key, before = null, after = null }) => ({ key, before, after }));
  return `${JSON.stringify({ id, ...times, command, args, by, from, summary, step: step?.says ?? null, outcome, differences: changed })}\n`;
}

export function formatChanges(changes: readonly ChangeEntry[], json: boolean): string {
  if (json) return changes.map(formatChangeJson).join('');
  return changes.length === 0 ? 'no change is recorded in this period\n' : changes.map(formatChange).join('\n');
}
