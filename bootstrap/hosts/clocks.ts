// Measures how much the clocks of the nodes differ.

/**
 * How far a node's clock is ahead of this host's clock. The offset is a range between `from` and `to` seconds, because
 * the query itself takes time.
 */
export type ClockOffset = { readonly from: number; readonly to: number };

/**
 * Calculates the offset of a node's clock. `before` and `after`: this host's time before and after the query, in
 * seconds.
 */
export function calculateClockOffset(remote: number, before: number, after: number): ClockOffset {
  return { from: remote - after, to: remote - before };
}

/** Returns a lower bound of the difference between two clocks, in seconds. */
export function calculateMinimumClockSkew(a: ClockOffset, b: ClockOffset): number {
  return Math.max(0, a.from - b.to, b.from - a.to);
}
