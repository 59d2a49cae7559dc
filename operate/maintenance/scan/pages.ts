// Compares every page of a running server with its checksum. pg_checksums needs a stopped server, so pg_basebackup
// verifies the checksums, and its backup is discarded.
import { join, resolve } from 'node:path';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { describeError, type Job } from '../../../lib/jobs/job.ts';
import { locateProgram, formatLastOutputLines, tryProgram } from '../../../lib/jobs/programs.ts';
import { listConnectionOptions, queryServer, withSession } from '../../../lib/jobs/server.ts';
import { readText, requireRow } from '../../../lib/postgres/client/row.ts';
import { baseBackupOptions, formatScanCommand } from '../../../lib/postgres/data/base-backup.ts';
import { readStorage, type Tablespace } from '../../../lib/postgres/data/layout.ts';

/**
 * `damage`: one message for each damaged object. `skipped`: one message for each test that could not run, with the
 * reason or the remedy.
 */
export type ScanResult = {
  readonly damage: readonly string[];
  readonly skipped: readonly string[];
  /** True if an error has prevented a test. */
  readonly isIncomplete?: boolean;
  /** Why the scan, or a part of it, has failed. */
  readonly failures?: readonly string[];
  /** The index during whose test the server has crashed. */
  readonly crashedAt?: string;
};

const maxReportedFiles = 20;

export async function scanPages(job: Job, rateMb: number): Promise<ScanResult> {
  const { data } = job.settings;
  const { checksums, blackhole } = requireRow(
    (
      await queryServer(
        data,
        "select current_setting('data_checksums')::boolean as checksums, current_setting('server_version_num')::int >= 150000 as blackhole",
      )
    )[0],
  );
  if (checksums !== true)
    return { damage: [], skipped: ['pages: the server has no checksums. Enable them with pg_checksums'] };
  const { tablespaces } = readStorage(data);
  const { messages, failure } = await (blackhole === true || tablespaces.length === 0
    ? runBaseBackupProgram(job, rateMb, blackhole === true)
    : runBaseBackupCommand(job, rateMb));
  const failures = messages.matchAll(/(?:checksum verification failed in|could not read) file "(.+?)"[,:]/g);
  const files = [...new Set([...failures].map(([, file = '']) => toDataPath(file, tablespaces)))];
  if (files.length === 0 && failure !== undefined) throw new OperationalError(failure);
  const skipped = [...messages.matchAll(/could not verify checksum in file "(.+?)",/g)].map(
    ([, file = '']) => `the checksums of ${toDataPath(file, tablespaces)}, which ends within a page`,
  );
  return { damage: await describeDamagedFiles(data, files), skipped };
}

/** `messages`: the server's warnings and errors. `failure`: undefined if the backup has succeeded. */
type DiscardedBackup = { readonly messages: string; readonly failure: string | undefined };

async function runBaseBackupProgram(job: Job, rateMb: number, hasBlackhole: boolean): Promise<DiscardedBackup> {
  const result = await tryProgram(job, [
    'sh',
    '-c',
    'PGOPTIONS=--lc-messages=C exec "$0" "$@" >/dev/null',
    locateProgram(job, 'pg_basebackup'),
    ...listConnectionOptions(job.settings.data),
    ...(hasBlackhole ? ['--target=blackhole'] : ['--pgdata=-', '--format=tar']),
    ...baseBackupOptions.scan(rateMb),
  ]);
  const failure = result.code === 0 ? undefined : `pg_basebackup failed: ${formatLastOutputLines(result)}`;
  return { messages: result.stderr, failure };
}

/**
 * Before PostgreSQL 15, pg_basebackup can discard a backup only if there is no tablespace. So this function sends the
 * command itself.
 * https://www.postgresql.org/docs/14/protocol-replication.html
 */
async function runBaseBackupCommand({ settings: { data }, signal }: Job, rateMb: number): Promise<DiscardedBackup> {
  const warnings: string[] = [];
  const replication = { onWarning: (message: string) => void warnings.push(message) };
  const request = { data, signal, replication, timeoutMs: 0, maxBytes: Infinity };
  const scan = withSession(request, (session) => session.query(formatScanCommand(rateMb)));
  const failure = await scan.then(() => undefined, describeError);
  return { messages: [...warnings, failure].join('\n'), failure };
}

/** Returns a path relative to the data directory. The server names the file of a tablespace by its absolute path. */
function toDataPath(file: string, tablespaces: readonly Tablespace[]): string {
  if (!file.startsWith('/')) return file.replace(/^\.\//, '');
  const [, directory = file, inside = ''] = /^(.*)\/(PG_\w+\/\d+\/[^/]+)$/.exec(file) ?? [];
  const tablespace = tablespaces.find(({ location }) => location === resolve(directory));
  return tablespace === undefined ? file : join('pg_tblspc', tablespace.oid, inside);
}

/**
 * Returns a message for each damaged file, up to `maxReportedFiles`. The paths in `files` are relative to the data
 * directory.
 */
export async function describeDamagedFiles(data: string, files: readonly string[]): Promise<readonly string[]> {
  const damage: string[] = [];
  for (const file of files.slice(0, maxReportedFiles))
    damage.push(
      await queryRelationName(data, file).then(
        (name) => `${name ?? 'a relation'} has a damaged page in ${file}`,
        (error: unknown) => `a relation has a damaged page in ${file} (its name is unknown: ${describeError(error)})`,
      ),
    );
  const more = files.length - damage.length;
  return more > 0 ? [...damage, `at least ${more} further files have damaged pages`] : damage;
}

/** The OID of the tablespace pg_default, whose directory is `base`. A database may have another default tablespace. */
const baseTablespaceOid = '1663';

/** Returns `database.relation` for a data file; undefined if no database or no relation has that file. */
async function queryRelationName(data: string, file: string): Promise<string | undefined> {
  const [, tablespace = baseTablespaceOid, databaseOid, filenode] =
    /^(?:base|pg_tblspc\/(\d+)\/\w+)\/(\d+)\/(\d+)/.exec(file) ?? [];
  const [found] = await queryServer(data, 'select datname from pg_database where oid = $1', [databaseOid]);
  if (found === undefined) return undefined;
  const database = readText(found, 'datname');
  const [row] = await withSession({ data, database }, ({ query }) =>
    query('select pg_filenode_relation($1, $2)::text as name', [tablespace, filenode]),
  );
  return typeof row?.['name'] === 'string' ? `${database}.${row['name']}` : undefined;
}
