// Estimates how long the applications wait for the copy of a move.
import { formatSize, megabyte } from '../../../lib/units/size.ts';
import type { Message } from '../../../region/messages.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import { findPlacedWay, type SourcePlacement } from '../look/placement-facts.ts';

/**
 * From "Routine work" in docs/reference/performance.md. A copy of files takes the rate of `upgrade`, which copies the
 * data directory too.
 */
const megabytesPerSecond = { dump: 9, clone: 45, tar: 45 } as const;

/** Returns no note if no client waits for a copy, or if the size is unknown. */
export function listDowntimeNotes(spec: RegionSpec, source: Pick<SourcePlacement, 'bytes' | 'tablespaces'>): Message[] {
  const way = findPlacedWay({ spec });
  if (way === undefined || way === 'in_place') return [];
  if (source.bytes === 0 || spec.postgres.source?.clone?.follow === true) return [];
  const bytes = source.tablespaces.reduce((sum, one) => sum + one.bytes, source.bytes);
  const rate = megabytesPerSecond[way];
  const minutes = Math.ceil(bytes / (rate * megabyte) / 60);
  const duration = minutes < 120 ? `${minutes} min` : `${Math.round(minutes / 60)} h`;
  return [{ code: 'SOURCE_DOWNTIME', size: formatSize(bytes), duration, rate: `${rate} MB/s` }];
}
