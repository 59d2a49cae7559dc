// A superuser's session for background work, which ends as soon as it is in a client's way. PostgreSQL does that only
// for autovacuum.
import { setTimeout as sleep } from 'node:timers/promises';
import { readBoolean, readCount, requireRow } from '../client/row.ts';
import { openSession, type ConnectionTarget, type Session } from '../client/session.ts';
import { waitAtMost } from '../../host/clock.ts';

export const counterApplication = 'cfha counters';

const checkMs = 200;
const lastWordsMs = 1000;

// DROP DATABASE, a rename and a copy wait for no lock of the session. They lock the database, and fail unless its
// sessions end within 5 s.
const isInTheWaySql = `with locks as materialized (select * from pg_locks)
 select exists (select from locks waiter join locks own using (locktype) where own.pid = $1 and own.granted and not waiter.granted and waiter.pid <> $1
  and (own.database, own.relation, own.virtualxid, own.transactionid) is not distinct from (waiter.database, waiter.relation, waiter.virtualxid, waiter.transactionid))
 or exists (select from locks where classid = 'pg_database'::regclass and locktype = 'object' and mode in ('ShareLock', 'AccessExclusiveLock')
  and objid = (select datid from pg_stat_get_activity($1))) as yields`;

// The function of an index can catch a cancellation, but no termination.
const endSql =
  'select pg_terminate_backend(pid) from pg_stat_get_activity($1) where usesysid = (select usesysid from pg_stat_get_activity(pg_backend_pid()))';

/** `guard`: a second session, which watches the first. */
type Supervision = { readonly guard: Session; readonly signal: AbortSignal };

/** Runs work in a new session. The work's query fails when the session yields, or when the signal is aborted. */
export async function withYieldingSession<T>(
  target: ConnectionTarget,
  { guard, signal }: Supervision,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const session = await openSession(target);
  let ended: Promise<unknown> = Promise.resolve();
  try {
    const pid = readCount(requireRow((await session.query('select pg_backend_pid() as pid'))[0]), 'pid');
    const result = work(session);
    const settled = Promise.allSettled([result]);
    ended = settled;
    for (;;) {
      const [outcome] = await Promise.race([settled, sleep(checkMs, [undefined])]);
      if (outcome?.status === 'fulfilled') return outcome.value;
      if (outcome !== undefined || signal.aborted || (await isInTheWay(guard, pid))) break;
    }
    await guard.query(endSql, [pid]);
    return await result;
  } finally {
    // If the guard has failed first, the server's last warning to this session may still be under way.
    await waitAtMost(lastWordsMs, ended);
    session.end();
  }
}

async function isInTheWay(guard: Session, pid: number): Promise<boolean> {
  return readBoolean(requireRow((await guard.query(isInTheWaySql, [pid]))[0]), 'yields');
}
