// Keeps a session open for frequent queries, so that the server does not start a backend for each query.
import { describeSessionFailure, readSqlState } from './failure.ts';
import { openSession, type QueryResult, type Session, type ConnectionTarget } from './session.ts';

export type PersistentSession = {
  /**
   * Runs a query on the open connection, or on a new one. The only time limit is the `timeoutMs` of the connection
   * target.
   */
  readonly ask: (sql: string) => Promise<QueryResult>;
  /** Closes the connection, even if a query is still running. */
  readonly end: () => void;
};

/**
 * Returns a session that opens at the first query. A query that exceeds `target.timeoutMs` fails. After a lost
 * connection, the next query opens a new one.
 */
export function createPersistentSession(target: ConnectionTarget): PersistentSession {
  let session: Session | undefined;
  const end = (): void => {
    session?.end();
    session = undefined;
  };
  const connected = async (): Promise<Session> => {
    session ??= await openSession(target, (broken) => {
      if (session === broken) session = undefined;
    });
    return session;
  };
  return {
    end,
    ask: async (sql) => {
      try {
        return { rows: await (await connected()).query(sql) };
      } catch (error) {
        // After an SQL error the connection remains usable. Any other error ends the session.
        if (!isStatementError(error)) end();
        return { failure: describeSessionFailure(error) };
      }
    },
  };
}

/**
 * Returns true if only the statement has failed. The SQLSTATE then starts neither with 08 (connection failure) nor with
 * 57P (session ended by an administrator, a crash or a shutdown).
 */
function isStatementError(error: unknown): boolean {
  const state = readSqlState(error);
  return state !== undefined && !/^(08|57P)/.test(state);
}
