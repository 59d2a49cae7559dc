// The client: inserts a new number at a steady pace for the given time, whatever happens to the server.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { openDrillSession, type Session, type DatabaseTarget } from '../../../../verify/client/session.ts';
import { sleep } from '../processes.ts';
import { reportOf, type Report } from './gaps.ts';
import { watchBeats } from './stalls.ts';

export const defaultEveryMs = 20;
export const pauseMs = 100; // between attempts to connect
const handshakeMs = 100;
const patienceMs = 60_000; // for reading back, after the run

export type InsertOptions = Readonly<{
  target: DatabaseTarget;
  seconds: number;
  everyMs?: number | undefined;
  stop: AbortSignal;
  say: (line: string) => void;
  /** On the disk that the nodes' data are on. */
  folder: string;
}>;

/** Inserts, reads back, reports; undefined if it could never connect. */
export async function insertNumbers(options: InsertOptions): Promise<Report | undefined> {
  const { target, say } = options;
  const line = openLine(options);
  const run = `${new Date().toISOString()} ${randomBytes(4).toString('hex')}`;
  const began = performance.now();
  const now = (): number => performance.now() - began;
  const machine = await watchBeats(options.folder, now);
  const inserts = await insertAll(line, options, { run, now });
  const beats = await machine.end();
  const present = await readBack(line, run);
  line.drop();
  if (!line.everConnected()) {
    say(`could never connect to ${target.host}:${target.port}: ${line.lastError()}`);
    return undefined;
  }
  if (!present) say(`could not read back within 60 s, so all rows count as missing: ${line.lastError()}`);
  return reportOf({ ...inserts, beats, present: present ?? new Set() });
}

/**
 * Throws unless the address answers at once. TCP repeats a lost first packet only after a second, which would count as
 * part of the gap.
 */
async function expectHandshake({ host, port }: DatabaseTarget): Promise<void> {
  const socket = connect({ host, port });
  // On a busy machine the timer may fire before the event loop has read the answer.
  socket.setTimeout(handshakeMs, () => setImmediate(() => socket.destroy(new Error('no answer'))));
  await once(socket, 'connect').finally(() => socket.destroy());
}

type Line = ReturnType<typeof openLine>;

/** A connection that is made again when it is needed and gone. */
export function openLine({ target, say }: Pick<InsertOptions, 'target' | 'say'>) {
  let session: Session | undefined;
  let everConnected = false;
  let lastError = 'no attempt made';

  async function connected(): Promise<Session> {
    if (session) return session;
    if (everConnected) await expectHandshake(target);
    session = await openDrillSession(target);
    if (!everConnected) {
      await session.query('create table if not exists public.cfha_client (run text, n bigint, primary key (run, n))');
      everConnected = true;
      say('connected');
    }
    return session;
  }

  function drop(): void {
    session?.destroy();
    session = undefined;
  }

  return {
    drop,
    everConnected: () => everConnected,
    lastError: () => lastError,
    /** Returns the rows, or undefined after any error: then the next use connects again. */
    use: async <T>(work: (session: Session) => Promise<T>): Promise<T | undefined> => {
      try {
        return await work(await connected());
      } catch (error) {
        lastError = error instanceof Error ? error.message || error.name : String(error);
        drop();
        return undefined;
      }
    },
  };
}

type Inserts = Readonly<{ acknowledgedAt: ReadonlyMap<number, number>; unknown: number; endMs: number }>;

type Clock = Readonly<{ run: string; now: () => number }>;

async function insertAll(line: Line, options: InsertOptions, { run, now }: Clock): Promise<Inserts> {
  const acknowledgedAt = new Map<number, number>();
  let n = 0;
  while (now() < options.seconds * 1000 && !options.stop.aborted) {
    const due = now() + (options.everyMs ?? defaultEveryMs);
    const done = await line.use((session) => {
      n++; // never used again, even after an error: the number may be in the table
      return session.query('insert into public.cfha_client (run, n) values ($1, $2)', [run, n]);
    });
    if (done) acknowledgedAt.set(n, now());
    await sleep(done ? Math.max(0, due - now()) : pauseMs);
  }
  return { acknowledgedAt, unknown: n - acknowledgedAt.size, endMs: now() };
}

async function readBack(line: Line, run: string): Promise<ReadonlySet<number> | undefined> {
  const end = performance.now() + patienceMs;
  while (performance.now() < end) {
    const rows = await line.use((session) => session.query('select n from public.cfha_client where run = $1', [run]));
    if (rows) return new Set(rows.map((row) => Number(row['n'])));
    await sleep(pauseMs);
  }
  return undefined;
}
