// Ends sessions that block WAL replay during a promotion. The standby must replay all its WAL before it accepts writes.
import { setTimeout as sleep } from 'node:timers/promises';
import { terminateConflictingSessionsSql } from '../../lib/postgres/server/replay-conflicts.ts';
import { query, type ConnectionTarget } from '../../lib/postgres/client/session.ts';

const pollMs = 500;

/** Ends conflicting sessions while the agent waits for the promotion. Returns the result of the promotion and the number of ended sessions. */
export async function endConflictsUntilPromoted<T>(
  owner: ConnectionTarget,
  promotion: Promise<T>,
): Promise<{ readonly result: T; readonly ended: number }> {
  const state = { isFinished: false, ended: 0 };
  const pause = () => sleep(pollMs, undefined, { ref: false });
  const endRepeatedly = async (): Promise<void> => {
    for (await pause(); !state.isFinished; await pause()) state.ended += await endReplayConflicts(owner);
  };
  void endRepeatedly();
  const result = await promotion.finally(() => (state.isFinished = true));
  return { result, ended: state.ended };
}

async function endReplayConflicts(owner: ConnectionTarget): Promise<number> {
  const [answer] = await query({ ...owner, timeoutMs: 2000 }, (rows) =>
    rows.length === 0 ? terminateConflictingSessionsSql : undefined,
  );
  return answer !== undefined && 'rows' in answer ? Number(answer.rows[0]?.['ended'] ?? 0) : 0;
}
