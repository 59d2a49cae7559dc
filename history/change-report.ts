// The recorded changes in `cfha history`, as text and as JSON.
import { formatDifference } from '../lib/changes/difference.ts';
import type { ChangeEntry } from '../lib/changes/entry.ts';
import { describeOwner, describeStep, formatCall } from '../lib/changes/work.ts';
import { cleanLine } from '../lib/host/foreign-text.ts';
import { formatLocalTime } from '../status/judge/cluster/pause-text.ts';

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
