// Clients with a driver's default settings: no timeout and no keepalive. Such a client connects again only after an
// error.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import { openSession, type ConnectionTarget, type Session } from '../../lib/postgres/client/session.ts';
import type { ClientWait } from '../measure/client-waits.ts';
import { msToSeconds } from '../measure/gaps.ts';
import type { DatabaseTarget } from './session.ts';
import type { WriteTargets } from './writer.ts';

type Client = {
  readonly kind: ClientWait['kind'];
  readonly stop: AbortController;
  /** The time of the last answer; undefined before the first. */
  answeredMs?: number;
  longestMs: number;
};

const kinds = ['query', 'query', 'wait', 'wait', 'listen', 'listen'] as const;
const pauseMs = 100;
const slowQueryMs = 500;
/** How long the end of a drill waits for the last client. */
const graceMs = 5000;

/**
 * Starts the clients. The returned function stops them, and returns the waits of those that have ever had an answer.
 */
export function startDefaultClients(targets: WriteTargets): () => Promise<readonly ClientWait[]> {
  const clients = kinds.map((kind): Client => ({ kind, stop: new AbortController(), longestMs: 0 }));
  const running = clients.map((client) => runClient(client, [targets].flat()));
  return async () => {
    const endMs = monotonicMs();
    const started = clients.filter(({ answeredMs }) => answeredMs !== undefined);
    const isBack = ({ answeredMs = 0 }: Client): boolean => answeredMs > endMs;
    while (!started.every(isBack) && monotonicMs() < endMs + graceMs) await sleep(pauseMs);
    const waits = started.map((client) => ({
      kind: client.kind,
      seconds: msToSeconds(measureLongestWait(client)),
      returned: isBack(client),
    }));
    for (const { stop } of clients) stop.abort();
    await Promise.all(running);
    return waits;
  };
}

function measureLongestWait({ kind, longestMs, answeredMs = Infinity }: Client): number {
  return Math.max(longestMs, monotonicMs() - answeredMs - (kind === 'wait' ? slowQueryMs : pauseMs));
}

function noteAnswer(client: Client): void {
  client.longestMs = measureLongestWait(client);
  client.answeredMs = monotonicMs();
}

async function runClient(client: Client, targets: readonly DatabaseTarget[]): Promise<void> {
  const { signal } = client.stop;
  const defaults = {
    as: getOwnIdentity(),
    application: 'cfha verify',
    settings: 'none',
    timeoutMs: 0,
    // The standby site of a pair drops packets, so no client with both addresses works without this timeout.
    connectMs: targets.length > 1 ? 2000 : 0,
    signal,
    onNotification: () => noteAnswer(client),
  } as const;
  // Each session ends with an error, which shows as a wait.
  for (; !signal.aborted; await sleep(pauseMs))
    for (const target of targets) await Promise.allSettled([useSession(client, { ...target, ...defaults })]);
}

async function useSession(client: Client, target: ConnectionTarget): Promise<void> {
  const broken = Promise.withResolvers<undefined>();
  const session = await openSession(target, () => broken.resolve(undefined));
  try {
    if (client.kind !== 'listen') return await repeatQuery(client, session);
    await session.query('listen cfha_verify');
    await broken.promise;
  } finally {
    session.destroy();
  }
}

/** A standby refuses both statements, and LISTEN too. */
async function repeatQuery(client: Client, { query }: Session): Promise<void> {
  for (;;) {
    await query(
      client.kind === 'wait' ? `select pg_current_wal_lsn(), pg_sleep(${slowQueryMs / 1000})` : 'notify cfha_verify',
    );
    noteAnswer(client);
    if (client.kind === 'query') await sleep(pauseMs);
  }
}
