// Lists the open transactions of a primary, which its shutdown would abort.
import * as z from 'zod';
import { monotonicMs } from '../../host/clock.ts';
import { OperationalError } from '../../host/processes/exec.ts';
import { parseJson } from '../../json.ts';
import { query, type ConnectionTarget } from '../client/session.ts';
import { counterApplication } from '../counters/yielding-session.ts';

/** Runs a query on the primary, and returns its only value. Throws `OperationalError`. */
export type AskPrimary = (sql: string) => Promise<string>;

export type OpenTransaction = {
  /** The virtual transaction ID. */
  readonly id: string;
  readonly pid: number;
  readonly user: string;
  readonly database: string;
  readonly application: string;
  /**
   * Null if the asking role may not see the session. `seconds` is then the time since the transaction was first seen.
   */
  readonly state: string | null;
  readonly seconds: number;
};

// Every role sees pg_locks and the names in pg_stat_activity, so a standby's login suffices. Autovacuum has no user.
// The text of a query is not read, because it may hold secrets.
const openSql = `select coalesce(json_agg(json_build_object('id', virtualxid, 'pid', pid, 'user', usename, 'database', datname,
 'application', coalesce(application_name, ''), 'state', case when xact_start is not null then state end,
 'seconds', floor(extract(epoch from now() - xact_start)))), '[]')
 from pg_locks join pg_stat_activity using (pid)
 where locktype = 'virtualxid' and mode = 'ExclusiveLock' and pid <> pg_backend_pid() and usename is not null and datname is not null
 and coalesce(backend_type, '') !~ '^(parallel|autovacuum|logical replication) ' and pid not in (select pid from pg_stat_replication)
 and application_name is distinct from '${counterApplication}'`;

const names = { id: z.string(), user: z.string(), database: z.string(), application: z.string() };
const answerSchema = z.array(
  z.object({ ...names, pid: z.number(), state: z.string().nullable(), seconds: z.number().nullable() }),
);

/** Returns a function that lists the transactions, the oldest first. That function throws `OperationalError`. */
export function watchTransactions(ask: AskPrimary): () => Promise<readonly OpenTransaction[]> {
  let firstSeenMs = new Map<string, number>();
  return async () => {
    const { data } = answerSchema.safeParse(parseJson(await ask(openSql)));
    if (data === undefined) throw new OperationalError('unexpected answer');
    const nowMs = monotonicMs();
    const getFirstSeenMs = (id: string): number => firstSeenMs.get(id) ?? nowMs;
    firstSeenMs = new Map(data.map(({ id }) => [id, getFirstSeenMs(id)]));
    return data
      .map((one) => ({ ...one, seconds: one.seconds ?? Math.floor((nowMs - getFirstSeenMs(one.id)) / 1000) }))
      .toSorted((a, b) => b.seconds - a.seconds);
  };
}

/** Runs a query in a session of its own, and returns its only value. Throws `OperationalError`. */
export async function askForValue(target: ConnectionTarget, sql: string): Promise<string> {
  const [answer = { rows: [] }] = await query({ ...target, timeoutMs: 10_000 }, (rows) => [sql][rows.length]);
  if ('failure' in answer) throw new OperationalError(answer.failure.message);
  return String(Object.values(answer.rows[0] ?? {})[0]);
}
