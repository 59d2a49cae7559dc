// Ends the processes for which a promotion waits: sessions that block WAL replay, and the slot sync worker.
import { setTimeout as sleep } from 'node:timers/promises';
import { sendSignal, type Process } from '../../host/processes/processes.ts';
import { query, type ConnectionTarget } from '../client/session.ts';
import { findChildByTitle } from '../server/children.ts';
import { terminateConflictingSessionsSql } from '../server/replay-conflicts.ts';

/**
 * Call it after the request to promote. The promotion ends this worker too, and waits for it (ShutDownSlotSync in
 * slotsync.c). But in some releases before 17.10 and 18.4, a worker that waits for a silent primary does not notice.
 */
export function endSlotSyncWorker(postmaster: Process | undefined): void {
  const worker = postmaster && findChildByTitle('slotSync', postmaster);
  if (worker !== undefined) sendSignal(worker, 'SIGTERM');
}

const pollMs = 500;

/**
 * Ends conflicting sessions while the caller waits for the promotion. Returns the result of the promotion and the
 * number of ended sessions.
 */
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
