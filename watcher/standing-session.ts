// The one session that the watcher keeps open, for the query that it repeats most. A new session spends far more on its
// caches and on the plan than on that query. PostgreSQL ends the session as soon as the postmaster dies, which spares
// frequent looks at that process.
import { findNode } from '../lib/pacemaker/cib/region-view.ts';
import { describeSessionFailure } from '../lib/postgres/client/failure.ts';
import {
  openSession,
  query,
  type ConnectionTarget,
  type QueryResult,
  type Session,
} from '../lib/postgres/client/session.ts';
import { isUnmanaged } from '../status/judge/cluster/storage-rules.ts';
import type { MeasureContext } from './measurer.ts';

export type StandingSession = {
  /** Like `query`, for a single SELECT. */
  readonly query: typeof query;
  readonly isOpen: () => boolean;
  /** Waits for this time, or until the session ends. */
  readonly pause: (ms: number) => Promise<void>;
  readonly end: () => void;
};

/**
 * `key`: the login and the statement. `mayStay`: false in a database that an administrator may want to copy or drop.
 */
type Prepared = { readonly session: Session; readonly key: string; mayStay?: boolean };

const setUpSql = `select current_database() = 'postgres' as may_stay,
 (select set_config(name, '0', false) from pg_settings where name = 'idle_session_timeout')`;

export function createStandingSession(): StandingSession {
  let kept: Prepared | undefined;
  let isBusy = false;
  let wake = (): void => undefined;
  const end = (): void => {
    kept?.session.end();
    kept = undefined;
    wake();
  };
  const prepare = async (target: ConnectionTarget, sql: string): Promise<Prepared> => {
    const key = [target.host, target.port, target.user, sql].join();
    if (kept?.key === key) return kept;
    end();
    const session = await openSession(target, (broken) => (broken === kept?.session ? end() : undefined));
    const prepared: Prepared = { session, key };
    kept = prepared;
    prepared.mayStay = (await session.query(`prepare repeated as ${sql}; ${setUpSql}`))[0]?.['may_stay'] === true;
    return prepared;
  };
  const run = async (target: ConnectionTarget, sql: string): Promise<QueryResult> => {
    isBusy = true;
    try {
      const { session, mayStay } = await prepare(target, sql);
      const rows = await session.query('execute repeated');
      if (mayStay !== true) end();
      return { rows };
    } catch (error) {
      end();
      return { failure: describeSessionFailure(error) };
    } finally {
      isBusy = false;
    }
  };
  return {
    end,
    query: async (target, plan) => (isBusy ? query(target, plan) : [await run(target, plan([]) ?? '')]),
    isOpen: () => kept !== undefined,
    pause: (ms) =>
      new Promise((resolve) => {
        const timer = setTimeout(resolve, ms);
        wake = () => {
          clearTimeout(timer);
          resolve();
        };
      }),
  };
}

/** A server that Pacemaker does not manage keeps no session, so that an administrator can shut it down in any mode. */
export function selectQueryRunner(session: StandingSession, { view, node }: MeasureContext): typeof query {
  const own = findNode(view, node);
  if (own !== undefined && !isUnmanaged(view, own)) return session.query;
  session.end();
  return query;
}
