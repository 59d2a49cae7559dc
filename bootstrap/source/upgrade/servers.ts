// Starts and stops the second servers of an upgrade, by the rules of lib/postgres/second-server/settings.ts.
import { readTail } from '../../../lib/host/files/bounded-read.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { formatCommandLine } from '../../../lib/host/processes/shell.ts';
import { formatConninfo } from '../../../lib/postgres/client/conninfo.ts';
import { confinementHint, missingFilePattern } from '../../../lib/postgres/second-server/installation.ts';
import type { ServerSettings } from '../../../lib/postgres/second-server/settings.ts';
import { splitLines, type Client } from '../copy/clients.ts';
import { expectSuccess, writePrivateFile } from '../copy/programs.ts';
import type { Workspace } from './workspace.ts';

/** `options`: further arguments of `postgres`. */
export type Server = Readonly<{ bindir: string; data: string; options: readonly string[] }>;

/** The port that pg_upgrade uses too. */
export const workPort = '50432';

/** Returns the settings that keep a server from archiving, subscribing and running jobs, and make it fit the memory. */
export function listIsolation(major: number): ServerSettings {
  return {
    archive_mode: 'off',
    synchronous_standby_names: '',
    autovacuum: 'off',
    ssl: 'off',
    external_pid_file: '',
    shared_buffers: '128MB',
    logging_collector: 'off',
    log_destination: 'stderr',
    lc_messages: 'C',
    ...(major >= 10 && {
      max_logical_replication_workers: 0,
      max_worker_processes: 0,
      huge_pages: 'off',
      max_wal_size: '4GB',
    }),
    ...(major < 15 && { stats_temp_directory: 'pg_stat_tmp' }),
  };
}

export const formatOptions = (settings: ServerSettings): readonly string[] =>
  Object.entries(settings).flatMap(([name, value]) => ['-c', `${name}=${value}`]);

/** By default, the client connects as the service user to the server that `startServer` has started. */
export function createClient({ bindir, work, run }: Workspace, own: Readonly<Record<string, string>> = {}): Client {
  return { bindir, connection: formatConninfo({ host: work, port: workPort, ...own }), launch: run };
}

/** Writes the access rules of a server in the work directory, and returns their file. */
export function writeAccessRules({ work, reach }: Workspace, method: 'trust' | 'peer'): string {
  writePrivateFile(reach(`${work}/hba.conf`), [`local all all ${method}`]);
  return `${work}/hba.conf`;
}

/** Returns the end of the server's log if it does not start; otherwise undefined. */
export async function tryStart({ work, run, reach }: Workspace, server: Server): Promise<string | undefined> {
  const log = `${work}/log`;
  writePrivateFile(reach(log), []);
  const options = formatCommandLine([...server.options, '-k', work, '-p', workPort, '-c', 'listen_addresses=']);
  const result = await run([`${server.bindir}/pg_ctl`, '-D', server.data, '-w', '-l', log, '-o', options, 'start']);
  if (result.code === 0) return undefined;
  const logged = readTail(reach(log), 2 ** 20) ?? '';
  return logged === '' ? result.stderr : logged;
}

export function createConfinedError(text: string): OperationalError {
  return new OperationalError(missingFilePattern.test(text) ? `${text} ${confinementHint}` : text);
}

export function createStartError(log: string): OperationalError {
  const lines = splitLines(log).slice(-6);
  return createConfinedError(
    `PostgreSQL does not start: ${lines.filter((line) => !line.includes('system is shut down')).join(' ')}`,
  );
}

export async function startServer(space: Workspace, server: Server): Promise<void> {
  const log = await tryStart(space, server);
  if (log !== undefined) throw createStartError(log);
}

export async function stopServer({ run }: Workspace, { bindir, data }: Server): Promise<void> {
  expectSuccess(await run([`${bindir}/pg_ctl`, '-D', data, '-w', '-m', 'fast', 'stop']));
}
