// Calculates how long a node may be silent without being lost. That is shorter than the time after which a dead node is
// lost. Corosync's transport, knet, drops all traffic of a silent link until the link has answered several pings again.

/** The timers with which Corosync runs. Times are in milliseconds. */
export type RunningTimers = Readonly<Record<'token' | 'consensus' | 'pingInterval' | 'pongCount', number>>;

/** knet's heartbeat thread wakes at this interval, so each ping interval is rounded up to a multiple of it. */
export const knetTickMs = 200;

/**
 * An idle cluster holds its token for this part of the token timeout. So that timeout may have started before the
 * stall.
 */
const tokenHoldFraction = 0.19;

/** The time for the nodes to agree again: Corosync repeats its join message every 50 ms, and the rest is a margin. */
const rejoinMs = 200;

/** Returns the longest stall that loses no node even if all its packets are dropped, in seconds with one decimal. */
export function calculateStallTolerance({ token, consensus, pingInterval, pongCount }: RunningTimers): number {
  // knet needs one answer more than `pongCount`.
  const linkReturnMs = (pongCount + 1) * Math.ceil(pingInterval / knetTickMs) * knetTickMs;
  const ms = token * (1 - tokenHoldFraction) + consensus - linkReturnMs - rejoinMs;
  return Math.max(0, Math.floor(ms / 100) / 10);
}
