// Lets a standby notice the WAL that was appended to its own. The startup process reads ahead, so one that is held up
// just before the former end has already seen that end. It reads the page again only while no promotion is requested
// (ReadRecord in xlogrecovery.c).
import { setTimeout as sleep } from 'node:timers/promises';
import { OperationalError } from '../../../host/processes/exec.ts';
import { query, type ConnectionTarget } from '../../client/session.ts';
import { terminateConflictingSessionsSql } from '../../server/replay-conflicts.ts';
import { formatLsn, type Lsn } from '../lsn.ts';

/** Well above the default of wal_decode_buffer_size. */
const readAheadBytes = 4n * 1024n ** 2n;

/** A process that waits for WAL has dropped its page. It does so before `end` if the last record is incomplete. */
const formatHeldUpSql = (end: Lsn): string => `select from pg_stat_activity where backend_type = 'startup'
 and '${formatLsn(end)}'::pg_lsn - pg_last_wal_replay_lsn() between 1 and ${readAheadBytes}
 and coalesce(wait_event, '') not in ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream', 'RestoreCommand')`;

/**
 * Clears the way of the replay, as the promotion would, until it is past the former end. Throws when the signal is
 * aborted.
 */
export async function replayPastEnd(superuser: ConnectionTarget, end: Lsn, signal: AbortSignal): Promise<void> {
  const statements = ['select pg_wal_replay_resume()', terminateConflictingSessionsSql, formatHeldUpSql(end)];
  for (;;) {
    const answer = (await query({ ...superuser, timeoutMs: 2000 }, (done) => statements[done.length])).at(-1);
    if (answer !== undefined && 'failure' in answer) throw new OperationalError(answer.failure.message);
    if (answer?.rows.length === 0) return;
    await sleep(20, undefined, { signal });
  }
}
