// Ends the processes that delay a fast shutdown, unless a standby of the cluster needs them. A fast shutdown waits
// until each WAL receiver has all WAL, and until the archiver has archived that WAL.
// https://www.postgresql.org/docs/current/server-shutdown.html
import { findProcess, sendSignal, type Process } from '../../lib/host/processes/processes.ts';
import { findArchiver } from '../../lib/postgres/server/children.ts';
import { query, type ConnectionTarget } from '../../lib/postgres/client/session.ts';
import type { AgentCall } from '../invocation.ts';
import { listKnownStandbys } from '../rules/sync/sync-names.ts';

/**
 * A WAL receiver that is not a standby of this resource. `process`: the WAL sender on this node that serves the
 * receiver.
 */
type ExternalReceiver = { readonly process: Process; readonly name: string; readonly isLogical: boolean };

/** Selects the pid of each WAL sender, and the name of the receiver that it serves. Base backups are left out. */
const walSendersSql = `select pid, application_name as name,
 pid in (select active_pid from pg_replication_slots where slot_type = 'logical') as logical
 from pg_stat_replication where state <> 'backup'`;

/**
 * Returns the WAL receivers that are not standbys of this resource; returns none if the server does not answer. Call
 * this function before the shutdown.
 */
export async function findExternalReceivers(
  postmaster: Process,
  owner: ConnectionTarget,
  call: AgentCall,
): Promise<readonly ExternalReceiver[]> {
  const [answer] = await query({ ...owner, timeoutMs: 1000 }, (rows) =>
    rows.length === 0 ? walSendersSql : undefined,
  );
  const rows = answer !== undefined && 'rows' in answer ? answer.rows : [];
  const peers = listKnownStandbys(call);
  return rows.flatMap(({ pid, name, logical }) => {
    const process = typeof pid === 'number' ? findProcess(pid) : undefined;
    const known = typeof name !== 'string' || peers.has(name) || peers.has(name.toLowerCase());
    return process?.parent === postmaster.pid && !known ? [{ process, name, isLogical: logical === true }] : [];
  });
}

/**
 * Ends the connections of WAL receivers outside the cluster, and returns a description of each receiver. These
 * receivers can get the missing WAL from the next primary.
 */
export function endExternalReceivers(receivers: readonly Omit<ExternalReceiver, 'isLogical'>[]): readonly string[] {
  return receivers.flatMap(({ process, name }) => {
    const there = findProcess(process.pid)?.startTicks === process.startTicks;
    sendSignal(process, 'SIGTERM');
    return there ? [`receiver ${name}`] : [];
  });
}

/**
 * Ends the archiver and its archive_command. WAL that is not archived stays in pg_wal until this server is a primary
 * again.
 */
export function endArchiver(postmaster: Process): readonly string[] {
  const found = findArchiver(postmaster);
  if (found === undefined) return [];
  for (const process of [found.archiver, ...found.commands]) sendSignal(process, 'SIGTERM');
  return ['the archiver'];
}

/**
 * Sends SIGKILL to an archive_command that has survived `endArchiver`. A command that waits for an NFS server may not
 * react to SIGTERM.
 */
export function killArchiveCommands(postmaster: Process): void {
  for (const command of findArchiver(postmaster)?.commands ?? []) sendSignal(command, 'SIGKILL');
}
