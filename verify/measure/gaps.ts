// Finds gaps: times without an acknowledged write.

/** `at`: seconds since the start of the measurement. */
export type WriteGap = Readonly<{ at: number; seconds: number }>;

const shortestGapMs = 300;

/**
 * Returns the gaps between acknowledgements that are longer than 0.3 s. The time from the last acknowledgement until
 * `endMs` can be a gap; the time before the first acknowledgement cannot.
 */
export function findWriteGaps(times: readonly number[], endMs: number): readonly WriteGap[] {
  const ends = [...times.slice(1), endMs];
  return times.flatMap((at, i) => {
    const length = (ends[i] ?? at) - at;
    return length > shortestGapMs ? [{ at: msToSeconds(at), seconds: msToSeconds(length) }] : [];
  });
}

/** Returns the longest time between two acknowledgements, or between the last one and `endMs`, in seconds. */
export function measureLongestGap(times: readonly number[], endMs: number): number {
  const all = [...times, endMs];
  return msToSeconds(all.slice(1).reduce((most, time, i) => Math.max(most, time - (all[i] ?? time)), 0));
}

export function msToSeconds(ms: number): number {
  return Math.round(ms) / 1000;
}
