// Formats the report of `cfha wal prune`, as text and as JSON. The functions do no I/O.
import { formatSize } from '../../../lib/units/size.ts';
import { formatSegmentRange, type PruningDecision } from './pruning.ts';

export type PruningPlan = Exclude<PruningDecision, { refused: string }>;

type PruningReportOptions = { readonly directory: string; readonly dryRun: boolean };

const sumBytes = (files: PruningPlan['kept']): number => files.reduce((sum, { bytes }) => sum + bytes, 0);

function summarizeFiles(files: PruningPlan['kept']) {
  return { files: files.length, bytes: sumBytes(files), segments: formatSegmentRange(files) };
}

function summarizeRemoved(files: PruningPlan['remove']) {
  return { ...summarizeFiles(files), names: files.map(({ name }) => name) };
}

export function formatPruningJson(
  { remove, kept, holds, warnings, parts }: PruningPlan,
  { directory, dryRun }: PruningReportOptions,
): string {
  return `${JSON.stringify({ directory, dryRun, removed: summarizeRemoved(remove), unfinished: parts, kept: summarizeFiles(kept), holds, warnings })}\n`;
}

/** Returns the JSON report of a node that does not prune. `says`: the reason. */
export function formatNothingPrunedJson(says: string): string {
  return `${JSON.stringify({ removed: summarizeRemoved([]), says })}\n`;
}

export function formatPruningText(
  { remove, kept, holds, warnings, parts }: PruningPlan,
  { directory, dryRun }: PruningReportOptions,
): string {
  const verb = dryRun ? 'would remove' : 'removed';
  const lines = [
    `${directory}: ${verb} ${remove.length} files, ${formatSize(sumBytes(remove))} (${formatSegmentRange(remove)})`,
    ...(parts.length > 0 ? [`${verb} ${parts.length} unfinished files`] : []),
    `kept ${kept.length} files, ${formatSize(sumBytes(kept))} (${formatSegmentRange(kept)}), because of:`,
    ...holds.map(({ place, why }) => `  from ${place} on: ${why}`),
    ...warnings,
  ];
  return lines.map((line) => `${line}\n`).join('');
}
