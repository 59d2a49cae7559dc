// Compares every page of a running server with its checksum. pg_checksums needs a stopped server, so pg_basebackup verifies the checksums,
// and its backup is discarded.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { locateProgram, formatLastOutputLines, tryProgram } from '../../lib/jobs/programs.ts';
import { listConnectionOptions, queryServer, withSession } from '../../lib/jobs/server.ts';
import { readText, requireRow } from '../../lib/postgres/client/row.ts';
import { discardedBackupLabel } from '../../lib/postgres/data/base-backup.ts';

/**
 * `damage`: one message for each damaged object. `skipped`: one message for each test that could not run, with the reason or the remedy.
 */
export type ScanResult = {
  readonly damage: readonly string[];
  readonly skipped: readonly string[];
  /** True if an error has prevented a test. */
  readonly isIncomplete?: boolean;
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
  const result = await tryProgram(job, [
    ...([
      'sh',
      '-c',
      'PGOPTIONS=--lc-messages=C exec "$0" "$@" >/dev/null',
      locateProgram(job, 'pg_basebackup'),
    ] as const),
    ...listConnectionOptions(data),
    ...(blackhole === true ? ['--target=blackhole'] : ['--pgdata=-', '--format=tar']),
    ...[
      '--wal-method=none',
      '--no-manifest',
      '--checkpoint=fast',
      `--max-rate=${rateMb}M`,
      '--progress',
      `--label=${discardedBackupLabel}`,
    ],
  ]);
  const failures = result.stderr.matchAll(/(?:checksum verification failed in|could not read) file "\.\/([^"]+)"/g);
  const files = [...new Set([...failures].map(([, file = '']) => file))];
  if (files.length === 0 && result.code !== 0)
    throw new OperationalError(`pg_basebackup failed: ${formatLastOutputLines(result)}`);
  return { damage: await describeDamagedFiles(data, files), skipped: [] };
}

/** Returns a message for each damaged file, up to `maxReportedFiles`. The paths in `files` are relative to the data directory. */
export async function describeDamagedFiles(data: string, files: readonly string[]): Promise<readonly string[]> {
  const damage: string[] = [];
  for (const file of files.slice(0, maxReportedFiles))
    damage.push(`${await queryRelationName(data, file).catch(() => 'a relation')} has a damaged page in ${file}`);
  return damage;
}

/** Returns `database.relation` for a data file. Throws if the file belongs to no database, or if the catalogs are damaged too. */
async function queryRelationName(data: string, file: string): Promise<string> {
  const [, tablespace = '0', databaseOid, filenode] = /^(?:base|pg_tblspc\/(\d+)\/\w+)\/(\d+)\/(\d+)/.exec(file) ?? [];
  const database = readText(
    requireRow((await queryServer(data, 'select datname from pg_database where oid = $1', [databaseOid]))[0]),
    'datname',
  );
  const [row] = await withSession({ data, database }, ({ query }) =>
    query('select pg_filenode_relation($1, $2)::text as name', [tablespace, filenode]),
  );
  return `${database}.${readText(requireRow(row), 'name')}`;
}
