// Decides from samples of a server's processes whether its stop advances. Pure.
import type { ProcessActivity } from '../../../lib/host/processes/activity.ts';
import { hasWorked } from '../../../lib/postgres/recovery/advance.ts';

/** `transferredBytes` includes the ended children, so a series of short archive commands shows at the archiver. */
export type WorkerSample = ProcessActivity & Readonly<{ transferredBytes: number }>;

/** `busyAtMs`: the last sample that showed an advance, or a process that waited for storage. */
export type StopTrack = Readonly<{ last: readonly WorkerSample[]; advancedAtMs: number; busyAtMs: number }>;

export const beginStopTrack = (nowMs: number): StopTrack => ({ last: [], advancedAtMs: nowMs, busyAtMs: nowMs });

/** A new process does not count, because it may be a refused client. */
export function trackStop(track: StopTrack, sample: readonly WorkerSample[], nowMs: number): StopTrack {
  const hasAdvanced = sample.some((now) =>
    track.last.some(
      (before) => before.pid === now.pid && (now.transferredBytes > before.transferredBytes || hasWorked(before, now)),
    ),
  );
  const isBusy = hasAdvanced || sample.some(({ diskWaits }) => diskWaits !== undefined);
  return {
    last: sample,
    advancedAtMs: hasAdvanced ? nowMs : track.advancedAtMs,
    busyAtMs: isBusy ? nowMs : track.busyAtMs,
  };
}
