// Queries the PostgreSQL server of this node over its Unix socket.
import { join } from 'node:path';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { readText } from '../../lib/host/files/disk.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import { parsePidFile, type PidFile } from '../../lib/postgres/server/pidfile.ts';
import { query } from '../../lib/postgres/client/session.ts';
import { parseServerWalState, serverWalStateSql, type ServerWalState } from './required-wal.ts';
import type { WalSettings } from './settings.ts';

/**
 * The state of the server, or a message on why the state is unknown. `absent`: no server runs on this node, which is no
 * error. `silent`: the server does not answer.
 */
export type ServerWalAnswer =
  { readonly server: ServerWalState } | { readonly absent: string } | { readonly silent: string };

export async function queryServerWalState({ data, user }: WalSettings): Promise<ServerWalAnswer> {
  if (data === undefined) return queryServerAt({ host: '/var/run/postgresql', port: 5432 }, user);
  const running = parsePidFile(readText(join(data, 'postmaster.pid')) ?? '');
  if (running === undefined) return { absent: `no server runs in ${data}` };
  return queryServerAt(buildSocketAddress(running), user);
}

function buildSocketAddress({ socketDirectory, port }: PidFile): SocketAddress {
  return { host: socketDirectory ?? '/var/run/postgresql', port: port ?? 5432 };
}

type SocketAddress = { readonly host: string; readonly port: number };

async function queryServerAt(address: SocketAddress, user: string): Promise<ServerWalAnswer> {
  const own = {
    user,
    database: 'postgres',
    as: getOwnIdentity(),
    owner: true,
    timeoutMs: 10_000,
    application: 'cfha wal',
  };
  const [answer] = await query({ ...address, ...own }, (rows) => (rows.length === 0 ? serverWalStateSql : undefined));
  if (answer === undefined || 'rows' in answer) return convertServerRow(answer?.rows[0]);
  const { kind, message } = answer.failure;
  return kind === 'absent' ? { absent: `no server answers at ${address.host}` } : { silent: message };
}

function convertServerRow(row: Readonly<Record<string, unknown>> | undefined): ServerWalAnswer {
  try {
    return { server: parseServerWalState(row) };
  } catch (error) {
    if (error instanceof OperationalError) return { silent: error.message };
    throw error;
  }
}
