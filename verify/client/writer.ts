// The client of a drill: writes 50 rows a second, records the acknowledgements, and reads the rows back. This file also
// has the clients that only generate load.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import type { Row } from '../../lib/postgres/client/session.ts';
import { classifyWriteError, type Write, type WriteHistory } from '../measure/writes.ts';
import { openDrillSession, queryTimeoutMs, type Session, type DatabaseTarget } from './session.ts';

const writeIntervalMs = 20;
const reconnectPauseMs = 100; // between attempts to connect
const readBackLimitMs = 60_000;

const drillSchemaName = 'cfha_verify';
const createSchemaSql = [
  `create schema if not exists ${drillSchemaName}`,
  `create table if not exists ${drillSchemaName}.writes (run text, n bigint, filler text)`,
];
const dropSchemaSql = `drop schema if exists ${drillSchemaName} cascade`;

/** The client that inserts numbered rows during a drill, and records which inserts the server has acknowledged. */
export type Writer = {
  readonly acknowledged: () => number;
  readonly lastAcknowledgedMs: () => number;
  /** Stops writing, and reads the rows back. */
  readonly stop: () => Promise<WriteHistory>;
};

/** Where a client writes: at the virtual IP, or at the first of several addresses that accepts writes. */
export type WriteTargets = DatabaseTarget | readonly DatabaseTarget[];

/**
 * Returns a session that reconnects after an error. With several addresses, each reconnection tries the next address.
 */
export function createReconnectingSession(targets: WriteTargets, timeoutMs = queryTimeoutMs) {
  const all = [targets].flat();
  let at = 0;
  let session: Session | undefined;
  const next = (): void => void (at = (at + 1) % all.length);
  return {
    connected: async (): Promise<Session> => {
      const target = all[at];
      if (target === undefined) throw new Error('there is no address for writes');
      try {
        return (session ??= await openDrillSession(target, timeoutMs));
      } catch (error) {
        next();
        throw error;
      }
    },
    drop: (): void => {
      if (session !== undefined) next();
      session?.destroy();
      session = undefined;
    },
  };
}

type ReconnectingSession = ReturnType<typeof createReconnectingSession>;

/**
 * Creates the schema `cfha_verify` and the table into which the drills write. Returns the error message if that fails;
 * otherwise undefined.
 */
export async function createDrillSchema(targets: WriteTargets): Promise<string | undefined> {
  const own = createReconnectingSession(targets);
  try {
    const session = await own.connected();
    for (const sql of createSchemaSql) await session.query(sql);
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  } finally {
    own.drop();
  }
}

/** Drops the schema `cfha_verify`. Returns false if no server accepted the query within a minute. */
export async function dropDrillSchema(targets: WriteTargets): Promise<boolean> {
  return (await queryPatiently(targets, dropSchemaSql)) !== undefined;
}

/** Repeats SQL until a server accepts it, and returns the rows; undefined after a minute. */
export async function queryPatiently(targets: WriteTargets, sql: string): Promise<readonly Row[] | undefined> {
  const own = createReconnectingSession(targets);
  for (const end = performance.now() + readBackLimitMs; performance.now() < end; await sleep(reconnectPauseMs)) {
    try {
      return await (await own.connected()).query(sql);
    } catch {
      // The loop tries again: the server may still be starting.
    } finally {
      own.drop();
    }
  }
  return undefined;
}

/** Starts a client that inserts a numbered row every 20 ms, and reconnects after errors. */
export function startWriter(targets: WriteTargets): Writer {
  const own = createReconnectingSession(targets);
  const run = `${new Date().toISOString()} ${randomBytes(4).toString('hex')}`;
  const state = { stopped: false, acknowledged: 0, lastMs: 0 };
  const beganMs = timeOfDayMs();
  const writes: Write[] = [];
  const done = (async (): Promise<void> => {
    for (let n = 1; !state.stopped;) {
      const due = monotonicMs() + writeIntervalMs;
      const tried = await writeRow(own, run, n);
      if (tried === undefined) {
        await sleep(reconnectPauseMs);
        continue;
      }
      writes.push(tried);
      n++; // also after an error: the server may have stored the row
      if (tried.outcome === 'acknowledged')
        Object.assign(state, { acknowledged: state.acknowledged + 1, lastMs: tried.atMs });
      await sleep(Math.max(0, due - monotonicMs()));
    }
  })();
  return {
    acknowledged: () => state.acknowledged,
    lastAcknowledgedMs: () => state.lastMs,
    stop: async () => {
      state.stopped = true;
      await done;
      const endedMs = timeOfDayMs();
      own.drop();
      const present = await readRowsBack(targets, run, writes.length);
      return { writes, present, beganMs, endedMs };
    },
  };
}

/** Inserts a row, and returns the outcome; undefined if there was no connection. */
async function writeRow(own: ReconnectingSession, run: string, n: number): Promise<Write | undefined> {
  const session = await own.connected().catch(() => undefined);
  if (session === undefined) {
    own.drop();
    return undefined;
  }
  try {
    await session.query(`insert into ${drillSchemaName}.writes (run, n) values ($1, $2)`, [run, n]);
    return { n, atMs: timeOfDayMs(), outcome: 'acknowledged' };
  } catch (error) {
    own.drop();
    return { n, atMs: timeOfDayMs(), outcome: classifyWriteError((error as { code?: unknown }).code) };
  }
}

// Neighbouring numbers that were stored equally often form one row, so the answer does not grow with the drill's length.
const readBackSql = `select min(n) as first, max(n) as last, times from (
  select n, count(*) as times, n - row_number() over (partition by count(*) order by n) as stretch
  from ${drillSchemaName}.writes where run = $1 group by n) numbers group by times, stretch`;

function expandStretches(rows: readonly Row[], written: number): ReadonlyMap<number, number> {
  const present = new Map<number, number>();
  for (const { first, last, times } of rows)
    for (let n = Math.max(1, Number(first)); n <= Math.min(written, Number(last)); n++) present.set(n, Number(times));
  return present;
}

/** `written`: the last number that the client has sent. */
export async function readRowsBack(
  targets: WriteTargets,
  run: string,
  written: number,
): Promise<ReadonlyMap<number, number> | undefined> {
  // The query reads each row, so its time limit grows with them.
  const own = createReconnectingSession(targets, queryTimeoutMs + written / 10);
  for (const end = performance.now() + readBackLimitMs; performance.now() < end; await sleep(reconnectPauseMs)) {
    try {
      return expandStretches(await (await own.connected()).query(readBackSql, [run]), written);
    } catch {
      // The loop tries again: the server may still be starting.
    } finally {
      own.drop();
    }
  }
  return undefined;
}

/** Starts clients that write as fast as they can. The returned function stops these clients. */
export function startLoadClients(targets: WriteTargets, clients: number): () => Promise<void> {
  const state = { stopped: false };
  const all = Array.from({ length: clients }, async () => {
    const own = createReconnectingSession(targets);
    while (!state.stopped) {
      try {
        const session = await own.connected();
        await session.query(
          `insert into ${drillSchemaName}.writes (run, n, filler) select 'load', n, repeat('x', 200) from generate_series(1, 50) n`,
        );
      } catch {
        own.drop();
        await sleep(reconnectPauseMs);
      }
    }
    own.drop();
  });
  return async () => {
    state.stopped = true;
    await Promise.all(all);
  };
}
