// The server of a primary that is cut off: what its end would lose, and that end.
import { dirname } from 'node:path';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import { realPath } from '../../../lib/host/files/disk.ts';
import { requireUser } from '../../../lib/host/identity.ts';
import { isAddress, formatUrlHost } from '../../../lib/host/network/address.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { listServerProcesses, sendSignal } from '../../../lib/host/processes/processes.ts';
import { readMigrationThreshold } from '../../../lib/pacemaker/cib/values.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { readCount, readText, requireRow } from '../../../lib/postgres/client/row.ts';
import { findPostmaster } from '../../../lib/postgres/server/shutdown.ts';
import { findLocalTarget, queryRows } from '../../../status/collect/server/service-access.ts';
import { readAgentParameters } from '../../../status/facts/agent-parameters.ts';
import type { MeasureContext } from '../../measurer.ts';
import { writeAttribute } from '../../../operate/roles/change/programs.ts';
import type { Row } from '../../../lib/postgres/client/session.ts';
import type { Replication } from './cut-rules.ts';
import { listCurrentStandbys } from '../../../status/judge/cluster/storage-rules.ts';

/** `ended` changes when a transaction that has written ends, and `confirmed` when a successor flushes WAL. */
export type ServerSample = Replication & {
  readonly ended?: string;
  readonly confirmed?: string;
  readonly clients: readonly string[];
};

export const noSample: ServerSample = { missingBytes: 'unknown', lonelyWrites: 0, dropInMs: 0, clients: [] };

const statements = [
  'select txid_snapshot_xmax(txid_current_snapshot())::text as ended',
  `select application_name as name, flush_lsn::text as confirmed, (pg_current_wal_flush_lsn() - flush_lsn)::text as missing,
 coalesce(host(client_addr), '') as address, client_port as port,
 1000 * extract(epoch from current_setting('wal_sender_timeout')::interval)::float8 as "timeoutMs"
 from pg_stat_replication where flush_lsn is not null order by pid`,
  'select distinct host(client_addr) as client from pg_stat_activity where client_addr is not null',
];

/** A server that shuts down accepts no session and no commit, so its last sample stays true. */
export async function sampleServer(before: ServerSample, context: MeasureContext): Promise<ServerSample> {
  const target = await findLocalTarget(context);
  if (target === undefined) return before;
  const [[own] = [], all = [], sessions = []] = await queryRows(target, statements);
  const standbys = listCurrentStandbys(context.view);
  const senders = all.filter((row) => standbys.some(({ name }) => isSameNode(name, readText(row, 'name'))));
  const ended = readText(requireRow(own), 'ended');
  const confirmed = senders.map((row) => readText(row, 'confirmed')).join();
  const clients = sessions.map((row) => readText(row, 'client')).filter(isAddress);
  if (senders.length === 0) return { ...noSample, lonelyWrites: before.lonelyWrites, clients };
  const lonelyWrites = confirmed === before.confirmed ? before.lonelyWrites + Number(ended !== before.ended) : 0;
  return {
    ended,
    confirmed,
    clients,
    lonelyWrites,
    missingBytes: Math.min(...senders.map((row) => Number(readText(row, 'missing')))),
    dropInMs: Math.min(...(await Promise.all(senders.map((row) => measureTimeUntilDrop(row, context.exec))))),
  };
}

/**
 * Returns the ms since the kernel has received data from this client; undefined if it shows no such connection.
 * pg_stat_replication.reply_time cannot tell, because the standby's clock sets it.
 */
export async function measureSilenceMs(
  client: { readonly address: string; readonly port: number },
  exec: Exec,
): Promise<number | undefined> {
  const peer = `${formatUrlHost(client.address)}:${client.port}`;
  const { code, stdout } = await exec({
    argv: ['ss', '--no-header', '--tcp', '--info', '--numeric', 'dst', peer],
    timeoutMs: 1000,
  });
  // ss leaves out a value of 0.
  return code === 0 && stdout.trim() !== '' ? Number(/\blastrcv:(\d+)/.exec(stdout)?.[1] ?? 0) : undefined;
}

/** A silence that cannot be measured may be nearly over. */
async function measureTimeUntilDrop(sender: Row, exec: Exec): Promise<number> {
  const address = readText(sender, 'address');
  const timeoutMs = readCount(sender, 'timeoutMs');
  if (timeoutMs === 0 || !isAddress(address)) return Infinity;
  return timeoutMs - ((await measureSilenceMs({ address, port: readCount(sender, 'port') }, exec)) ?? timeoutMs);
}

/** A clean shutdown would wait for standbys that it may not reach, and the agent would then promote none of them. */
export async function killServer(context: MeasureContext): Promise<void> {
  const { pgdata, pgctl, pgdba } = readAgentParameters(context.view);
  const user = await requireUser(pgdba, context.exec);
  const identity = { data: pgdata, uid: user.uid, programs: dirname(realPath(pgctl)) };
  const postmaster = findPostmaster(identity, undefined);
  if (postmaster === undefined) throw new OperationalError('no postmaster runs');
  for (const one of [postmaster, ...listServerProcesses(identity)]) sendSignal(one, 'SIGKILL');
  await preventRestartInPlace(context);
}

/** Counts as many failures as move PostgreSQL off this node. The count is cleared like that of any crash. */
async function preventRestartInPlace({ view, node, exec }: MeasureContext): Promise<void> {
  const threshold = readMigrationThreshold(view.meta) ?? Infinity;
  if (threshold === 1 || !Number.isFinite(threshold)) return;
  const write = (kind: string, value: number): Promise<void> =>
    writeAttribute(
      { name: `${kind}-${view.resource}#asyncmon_0`, lifetime: 'reboot', node, value: String(value) },
      exec,
    );
  await write('last-failure', Math.floor(timeOfDayMs() / 1000));
  await write('fail-count', threshold);
}
