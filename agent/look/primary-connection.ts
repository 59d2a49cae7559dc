// Connects to the primary with the same connection parameters as this node's standby. The agent writes the connection
// parameters of recovery.conf to a libpq service file.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { getOwnIdentity, type User } from '../../lib/host/identity.ts';
import { isAlive, listProcessesInDirectory, sendSignal } from '../../lib/host/processes/processes.ts';
import { getOwn } from '../../lib/own-property.ts';
import { withServiceClient, type ServiceClient } from '../../lib/postgres/client/libpq/service-file.ts';
import { probeWithStartupMessage } from '../../lib/postgres/client/ssl-probe.ts';
import { queryTimelineHistory, type HistoryAnswer } from '../../lib/postgres/wal/walsender.ts';
import { makeTmpdir } from '../records/tmpdir.ts';
import type { AgentCall } from '../invocation.ts';
import { buildPrimaryConnection } from '../rules/settings/primary-conninfo.ts';

export type PrimaryConnectionContext = {
  readonly call: AgentCall;
  readonly user: User;
  readonly exec: Exec;
  readonly deadline: number;
  /** True if the caller must leave the node's disks unchanged. Root then keeps the temporary files in memory. */
  readonly readOnly?: true;
};

/**
 * Calls `ask` with a client for the primary. The client's libpq service file has two entries. `replication` connects as
 * a standby does, and `database` is an ordinary connection, which pg_rewind needs.
 */
export async function withPrimaryClient<T>(
  context: PrimaryConnectionContext,
  ask: (client: ServiceClient) => Promise<T>,
): Promise<T> {
  const { call, user, exec } = context;
  const p = call.parameters;
  const isInMemory = context.readOnly === true && getOwnIdentity().uid === 0;
  if (!isInMemory) makeTmpdir(context);
  const prefix = isInMemory ? '/run/cfha-ask-' : buildServiceFilePrefix(context);
  const replication = { ...buildPrimaryConnection(call), replication: 'true', dbname: 'replication' };
  const database = { ...buildPrimaryConnection(call), dbname: 'postgres' };
  const env = p.pglibs === '' ? {} : { LD_LIBRARY_PATH: p.pglibs };
  const services = { replication, database };
  return withServiceClient({ prefix, user, exec, services, passwords: p.password_auth, env }, ask);
}

function buildServiceFilePrefix({ call }: PrimaryConnectionContext): string {
  return join(call.parameters.tmpdir, 'ask-');
}

/**
 * Kills programs that an earlier, killed agent has left running, such as pg_rewind, because these programs would still
 * write into the data directory. Returns when the programs have ended, or at the deadline.
 */
export async function killLeftoverPrograms(context: PrimaryConnectionContext): Promise<void> {
  const leftovers = listProcessesInDirectory(buildServiceFilePrefix(context), context.user.uid);
  leftovers.forEach((process) => sendSignal(process, 'SIGKILL'));
  while (leftovers.some(isAlive) && monotonicMs() < context.deadline) await sleep(20);
}

const transientErrorMessages: Readonly<Record<string, string>> = {
  '57P03': 'the server at the primary’s address accepts no connections now',
  ECONNREFUSED: 'no server listens at the primary’s address',
  EHOSTUNREACH: 'the primary’s address cannot be reached',
  ETIMEDOUT: 'the server at the primary’s address does not answer',
  ECONNRESET: 'the server at the primary’s address closes the connection',
};

/**
 * Returns the primary's system identifier and timeline history, or why the primary does not answer. Throws
 * `OperationalError` if the answer is not that of a PostgreSQL server.
 */
export function queryPrimaryHistory(
  { call, deadline }: PrimaryConnectionContext,
  primary: ServiceClient,
): Promise<HistoryAnswer> {
  const { host = '', hostaddr = host, port = '5432', user = '', sslmode = 'prefer' } = buildPrimaryConnection(call);
  const encrypted = ['require', 'verify-ca', 'verify-full'].includes(sslmode);
  const at = { host: hostaddr, port: Number(port), user, encrypted };
  const notReady = async () => getOwn(transientErrorMessages, await probeWithStartupMessage(at, 2000));
  const timeoutMs = Math.min(10_000, Math.max(500, deadline - monotonicMs()) / 3);
  return queryTimelineHistory(primary, { psql: call.parameters.psql, service: 'replication', timeoutMs, notReady });
}
