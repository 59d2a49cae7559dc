// Pauses and resumes the databases of the region's poolers (PgBouncer), and tests whether a pause would work.
import { cleanLine } from '../../host/foreign-text.ts';
import { quoteIdentifier } from '../sql/quoting.ts';
import { describeSessionFailure } from './failure.ts';
import { withPoolerConsole, type Poolers } from './pooler.ts';
import type { Session } from './session.ts';

/** Calls `work` for each database of each pooler at the same time, and returns the errors. */
export async function callEachPoolerDatabase(
  poolers: Poolers,
  work: (session: Session, database: string, host: string) => Promise<unknown>,
): Promise<readonly string[]> {
  const { addresses, databases, otherDatabases = [] } = poolers;
  const calls = addresses.flatMap((host) =>
    [...databases, ...otherDatabases].map((name) =>
      withPoolerConsole(poolers, host, async (session) => {
        if (databases.includes(name) || (await findDatabase(session, name)) !== undefined)
          await work(session, name, host);
      }).then(
        () => [],
        (error: unknown) => cleanLine(`${name} at ${host}: ${describeSessionFailure(error).message}`),
      ),
    ),
  );
  return (await Promise.all(calls)).flat();
}

const findDatabase = async ({ query }: Session, name: string) =>
  (await query('SHOW DATABASES')).find((row) => row['name'] === name);

const isPaused = async (session: Session, name: string): Promise<boolean> =>
  (await findDatabase(session, name))?.['paused'] === 1;

/**
 * Throws if the database is paused already. cfha would otherwise resume a database that an administrator has paused.
 */
export async function expectNotPaused(session: Session, name: string): Promise<void> {
  if (await isPaused(session, name)) throw new Error('paused already');
}

export async function resumeDatabase(session: Session, name: string): Promise<void> {
  if (await isPaused(session, name)) await session.query(`RESUME ${quoteIdentifier(name)}`);
}

export const pauseDatabase = ({ query }: Session, name: string) => query(`PAUSE ${quoteIdentifier(name)}`);

/** `held`: the connections of pools in session mode, for which a pause would wait. Changes nothing. */
export async function testPause(poolers: Poolers): Promise<Record<'problems' | 'held', readonly string[]>> {
  const held: string[] = [];
  const problems = await callEachPoolerDatabase(poolers, async (session, name, host) => {
    await expectPausable(session, poolers.user);
    await expectNotPaused(session, name);
    const count = await countHeldSessions(session, name);
    if (count > 0) held.push(`${count} to ${name} at ${host}`);
  });
  return { problems, held: held.toSorted() };
}

async function expectPausable({ query }: Session, user: string): Promise<void> {
  const settings = new Map((await query('SHOW CONFIG')).map((row) => [row['key'], String(row['value'])]));
  // A user in stats_users may log in and read, but not pause.
  if (
    settings
      .get('admin_users')
      ?.split(/[\s,]+/)
      .includes(user) === false
  )
    throw new Error(`admin_users lacks ${user}`);
  if (settings.get('so_reuseport') === '1')
    throw new Error('with so_reuseport, a pause and its end may reach different processes; give each its own address');
}

async function countHeldSessions({ query }: Session, name: string): Promise<number> {
  return (await query('SHOW POOLS'))
    .filter((row) => row['database'] === name && row['pool_mode'] === 'session')
    .reduce((sum, row) => sum + Number(row['sv_active']), 0);
}
