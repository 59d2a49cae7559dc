// Formats the report of `cfha wal prune`, as text and as JSON. Pure.
import { formatSegmentRange, type Pruning } from './pruning.ts';
import { formatSize } from '../lib/host/size-text.ts';

export type PruningPlan = Exclude<Pruning, { refused: string }>;

type PruningReportOptions = { readonly directory: string; readonly dryRun: boolean };

const sumBytes = (files: PruningPlan['kept']): number => files.reduce((sum, { bytes }) => sum + bytes, 0);

export function formatPruningJson(
  { remove, kept, holds, warnings, parts }: PruningPlan,
  { directory, dryRun }: PruningReportOptions,
): string {
  const of = (files: PruningPlan['kept']) => ({
    files: files.length,
    bytes: sumBytes(files),
    segments: formatSegmentRange(files),
  });
  const names = remove.map(({ name }) => name);
  return `${JSON.stringify({ directory, dryRun, removed: { ...of(remove), names }, unfinished: parts, kept: of(kept), holds, warnings })}\n`;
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
