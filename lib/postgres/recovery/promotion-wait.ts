// Waits until a standby has become a primary. `pg_ctl -w promote` looks only every 100 ms, and clients cannot write
// meanwhile.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../host/clock.ts';
import { describeSessionFailure, type SessionFailure } from '../client/failure.ts';
import { openSession, type ConnectionTarget, type Session } from '../client/session.ts';

const pollMs = 10;

/**
 * Returns whether the server has ended its recovery within `target.timeoutMs`, or why it has not answered. Never
 * throws.
 */
export async function waitForPromotion(
  target: ConnectionTarget,
): Promise<{ readonly isPromoted: boolean } | { readonly failure: SessionFailure }> {
  const endMs = monotonicMs() + target.timeoutMs;
  try {
    const session = await openSession(target);
    return { isPromoted: await pollUntilPrimary(session, endMs).finally(session.end) };
  } catch (error) {
    return { failure: describeSessionFailure(error) };
  }
}

async function pollUntilPrimary(session: Session, endMs: number): Promise<boolean> {
  for (; monotonicMs() < endMs; await sleep(pollMs)) {
    const [row] = await session.query('select pg_is_in_recovery() as in_recovery');
    if (row?.['in_recovery'] === false) return true;
  }
  return false;
}
