// Clients that append to lists and read them, at the virtual IP and at every node's own address.
import { randomBytes } from 'node:crypto';
import pg from 'pg';
import { openDrillSession, type Session, type DatabaseTarget } from '../../../verify/client/session.ts';
import { sleep } from '../testbed/processes.ts';
import { virtual, type Append, type History, type Lists, type Outcome, type Read } from './judge.ts';

const appendEveryMs = 200;
const readEveryMs = 500;
const lastReadMs = 60_000;
const table =
  'create table if not exists public.cfha_lists (run text, place text, list int[], primary key (run, place))';
const append = `insert into public.cfha_lists as there values ($1, $2, array[$3::int])
  on conflict (run, place) do update set list = there.list || excluded.list`;
const read = 'select place, array_to_json(list)::text as list from public.cfha_lists where run = $1';

export type ListsOptions = Readonly<{
  target: DatabaseTarget;
  addresses: readonly string[];
  seconds: number;
  stop: AbortSignal;
}>;

type Row = Readonly<Record<string, unknown>>;
/** `sent`: false if there was no connection, so that the server received no statement. */
type Answer = Readonly<{ rows: readonly Row[] }> | Readonly<{ error: unknown; sent: boolean }>;
type Connection = Readonly<{ ask: (sql: string, values: readonly unknown[]) => Promise<Answer>; drop: () => void }>;

/** A connection that reconnects after an error. */
function connectionTo(target: DatabaseTarget): Connection {
  let session: Session | undefined;
  const drop = (): void => {
    session?.destroy();
    session = undefined;
  };
  return {
    drop,
    ask: async (sql, values) => {
      try {
        session ??= await openDrillSession(target);
        return { rows: await session.query(sql, values) };
      } catch (error) {
        const sent = session !== undefined;
        drop();
        return { error, sent };
      }
    },
  };
}

/** SQLSTATE classes of errors before the commit: constraint, read only, unknown table, no resources. */
const errorsBeforeCommit = /^(23|25|42|53)/;

export function outcomeOf(answer: Answer): Outcome {
  if ('rows' in answer) return 'acknowledged';
  const { error, sent } = answer;
  return !sent || (error instanceof pg.DatabaseError && errorsBeforeCommit.test(error.code ?? ''))
    ? 'failed'
    : 'uncertain';
}

/**
 * Appends and reads until it is stopped, and then reads the final lists at the virtual IP. Returns undefined if that
 * fails for a minute.
 */
export async function runListClients({ target, addresses, seconds, stop }: ListsOptions): Promise<History | undefined> {
  const run = randomBytes(8).toString('hex');
  const began = performance.now();
  const now = () => performance.now() - began;
  const going = () => now() < seconds * 1000 && !stop.aborted;
  const hosts = [[virtual, target.host] as const, ...addresses.map((host) => [host, host] as const)];
  const appends: Append[] = [];
  const reads: Read[] = [];
  const every = async (ms: number, host: string, work: (line: Connection) => Promise<void>): Promise<void> => {
    const line = connectionTo({ ...target, host });
    while (going()) {
      const due = now() + ms;
      await work(line);
      await sleep(Math.max(0, due - now()));
    }
    line.drop();
  };
  const appending = async (place: string, host: string): Promise<void> => {
    let value = 0;
    await every(appendEveryMs, host, async (line) => {
      value++; // also after an error: the value may be in the list
      const outcome = outcomeOf(await line.ask(append, [run, place, value]));
      appends.push({ place, value, outcome, atMs: now() });
    });
  };
  const reading = (at: string, host: string): Promise<void> =>
    every(readEveryMs, host, async (line) => {
      const answer = await line.ask(read, [run]);
      if ('rows' in answer) reads.push(...[...listsOf(answer.rows)].map(([place, list]) => ({ at, place, list })));
    });
  await queryUntilAnswered(target, table, []);
  await Promise.all(hosts.flatMap(([place, host]) => [appending(place, host), reading(place, host)]));
  const rows = await queryUntilAnswered(target, read, [run]);
  return rows && { appends, reads, final: listsOf(rows) };
}

function listsOf(rows: readonly Row[]): Lists {
  return new Map(rows.map(({ place, list }) => [String(place), JSON.parse(String(list)) as number[]]));
}

/** Repeats the query until there is an answer. Returns undefined after a minute. */
async function queryUntilAnswered(
  target: DatabaseTarget,
  sql: string,
  values: readonly unknown[],
): Promise<readonly Row[] | undefined> {
  const line = connectionTo(target);
  const end = performance.now() + lastReadMs;
  try {
    while (performance.now() < end) {
      const answer = await line.ask(sql, values);
      if ('rows' in answer) return answer.rows;
      await sleep(readEveryMs);
    }
    return undefined;
  } finally {
    line.drop();
  }
}
