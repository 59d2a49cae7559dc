// The text and the JSON object of `cfha history`.
import { cleanLine } from '../lib/host/foreign-text.ts';
import { formatLocalTime } from '../status/judge/cluster/pause-text.ts';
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
