// Runs one query in each database of the local server, which also shows the databases that no client can open.
import * as z from 'zod';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import type { SessionFailure } from '../../../lib/postgres/client/failure.ts';
import type { ConnectionTarget } from '../../../lib/postgres/client/session.ts';
import { quoteLiteral } from '../../../lib/postgres/sql/quoting.ts';
import { queryLocalTarget, queryRows, requireRows } from '../server/service-access.ts';
import type { UnopenableDatabase } from '../../facts/topics/application.ts';

/** `turns`: the number of calls in which each database is read once; undefined for one. */
type Reading<T> = Readonly<{
  rows: readonly T[];
  unopenable: readonly UnopenableDatabase[];
  turns: number | undefined;
}>;

export type DatabaseReader<T> = (target: ConnectionTarget, databases: readonly string[]) => Promise<Reading<T>>;

/**
 * The locks for which a login waits, as those of CREATE DATABASE on its template, and of ALTER DATABASE. Such a
 * database gets no visit.
 */
export const databaseLocksSql = `select objid, pid from pg_locks where classid = 'pg_database'::regclass
 and mode in ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')`;

/** Each database costs a session, so a server with many of them is read in turns. */
const databasesPerTurn = 8;
const maxUnopenable = 10;

const countTurns = ({ length }: readonly string[]): number | undefined =>
  length > databasesPerTurn ? Math.ceil(length / databasesPerTurn) : undefined;

/**
 * A call of the reader visits each new or failing database, and those read longest ago. Throws `OperationalError` at
 * any other failure.
 */
export function createDatabaseReader<T>(sql: string, schema: z.ZodType<readonly T[]>): DatabaseReader<T> {
  const known = new Map<string, readonly T[]>();
  return async (target, databases) => {
    for (const name of [...known.keys()].filter((one, n) => n < databasesPerTurn || !databases.includes(one)))
      known.delete(name);
    const unopenable: UnopenableDatabase[] = [];
    for (const database of databases.filter((name) => !known.has(name))) {
      const there = { ...target, database, otherDatabase: undefined };
      const [login, answer = login] = await queryLocalTarget(there, ['select', sql]);
      if (login !== undefined && 'failure' in login && (await isUnopenable(login.failure, database, target)))
        unopenable.push({ database, error: cleanLine(login.failure.message, 200) });
      else known.set(database, schema.parse(answer && requireRows(answer, there)));
    }
    return {
      rows: databases.flatMap((name) => known.get(name) ?? []),
      unopenable: unopenable.slice(0, maxUnopenable),
      turns: countTurns(databases),
    };
  };
}

/**
 * A refusal of this role says nothing about the database. A missing directory has the same SQLSTATE as a database that
 * was just dropped.
 */
async function isUnopenable(
  { kind, lockout = 'database' }: SessionFailure,
  database: string,
  target: ConnectionTarget,
): Promise<boolean> {
  if (!['failed', 'refused'].includes(kind) || !['settings', 'database'].includes(lockout)) return false;
  const [rows] = await queryRows(target, [
    `select from pg_database where datname = ${quoteLiteral(database)} and datallowconn and datconnlimit <> -2`,
  ]);
  return rows?.length === 1;
}
