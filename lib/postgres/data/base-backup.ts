// Builds the commands that take and verify a base backup, and reads their output.
// https://www.postgresql.org/docs/current/app-pgbasebackup.html
import { dirname } from 'node:path';
import { encodeLosslessly } from '../../host/files/lossless-text.ts';
import { OperationalError, type Argv, type Result } from '../../host/processes/exec.ts';
import { extractErrors } from '../client/libpq/stderr.ts';

/**
 * The label of the base backups that `cfha scan` takes only to check the data, and then discards. No restore can start
 * from such a backup.
 */
export const discardedBackupLabel = 'cfha scan';

/**
 * The label of the base backups that become a server's data, or serve a dry run. Without the label, `cfha wal prune`
 * could not distinguish them from the backups of an administrator.
 */
export const cloneLabel = 'cfha clone';

function listCommonOptions(label: string, walMethod: 'stream' | 'none'): readonly string[] {
  return [`--label=${label}`, `--wal-method=${walMethod}`, '--checkpoint=fast'];
}

/** The options of pg_basebackup for each of its uses. The caller adds the connection and the destination. */
export const baseBackupOptions = {
  /** A copy that becomes a server's data. */
  clone: () => listCommonOptions(cloneLabel, 'stream'),
  /** A copy for a dry run, which need not survive a crash. */
  trial: () => [...listCommonOptions(cloneLabel, 'stream'), '--no-sync', '--no-manifest'],
  /** A backup that is only started, to see whether it is refused. */
  probe: () => [...listCommonOptions(cloneLabel, 'none'), '--no-manifest', '--no-estimate-size'],
  /** A backup that stays in the archive. */
  archive: (id: string) => [...listCommonOptions(`cfha ${id}`, 'stream'), '--progress'],
  /** A backup that is discarded after the server has verified the checksums. */
  scan: (rateMb: number) => [
    ...listCommonOptions(discardedBackupLabel, 'none'),
    '--no-manifest',
    '--progress',
    `--max-rate=${rateMb}M`,
  ],
} as const;

/** Returns `baseBackupOptions.scan` as a command of the replication protocol before PostgreSQL 15. */
export function formatScanCommand(rateMb: number): string {
  return `BASE_BACKUP LABEL '${discardedBackupLabel}' FAST NOWAIT MAX_RATE ${rateMb * 1024}`;
}

/** Returns the option of pg_basebackup that copies the tablespace at `location` to another directory. */
export function formatTablespaceMapping(location: string, into: string): string {
  const escape = (path: string): string => path.replaceAll('=', '\\=');
  return `--tablespace-mapping=${escape(location)}=${escape(into)}`;
}

/** Node.js passes only UTF-8 as an argument, so xargs(1) appends the options if a path has another encoding. */
export function addTablespaceMappings(argv: Argv, mappings: readonly string[]): Argv {
  if (mappings.every((one) => one.isWellFormed())) return [...argv, ...mappings];
  const bytes = [...encodeLosslessly(mappings.join('\0'))].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`);
  // shellcheck disable=SC2059 -- the format has the octal escapes
  return ['sh', '-c', 'printf "$0" | xargs -0 -x -n 1000000 "$@"', bytes.join(''), ...argv];
}

/**
 * Returns the command that takes a base backup. `into`: an empty directory. pg_basebackup flushes all files to disk
 * before it exits.
 */
export function cloneArgv(bindir: string, conninfo: string, into: string): Argv {
  return [`${bindir}/pg_basebackup`, '-D', into, '-d', conninfo, '-w', ...baseBackupOptions.clone()];
}

/** Returns `cloneArgv` with progress reports. `service`: an entry of a libpq service file. */
export function baseBackupArgv(pgctl: string, service: string, into: string): Argv {
  return [...cloneArgv(dirname(pgctl), `service=${service}`, into), '--progress'];
}

/**
 * Returns the command that prints the version of pg_controldata. That is also the server's version, because
 * pg_controldata is in the same bindir.
 */
export function serverVersionArgv(pgctl: string): Argv {
  return [`${dirname(pgctl)}/pg_controldata`, '--version'];
}

/**
 * Returns true if the output of `serverVersionArgv` shows PostgreSQL 13 or later, whose base backups have a manifest.
 * https://www.postgresql.org/docs/13/app-pgverifybackup.html
 */
export function supportsManifests(version: Result): boolean {
  return (parseServerMajor(version) ?? 0) >= 13;
}

/** Returns the major version in the output of `serverVersionArgv`. */
export function parseServerMajor({ stdout }: Result): number | undefined {
  const [, major] = /\(PostgreSQL\) (\d+)/.exec(stdout) ?? [];
  return major === undefined ? undefined : Number(major);
}

/**
 * Returns the command that compares each file of a base backup with its manifest, and reads the WAL that the backup
 * needs. The command exits at the first difference. Some distributions ship pg_waldump in a separate package. Without
 * pg_waldump the WAL is not checked until PostgreSQL starts and reads it.
 */
export function verifyBackupArgv(pgctl: string, copy: string, hasWalDump: boolean): Argv {
  return [`${dirname(pgctl)}/pg_verifybackup`, '--exit-on-error', ...(hasWalDump ? [] : ['--no-parse-wal']), copy];
}

/**
 * pg_basebackup follows only pg_wal and the links in pg_tblspc. For any other link it prints a warning with the path,
 * and succeeds without the data behind it. Returns the result as a failure if the copy lacks such a path.
 */
export function failOnSkippedLink(result: Result, isCopied: (path: string) => boolean): Result {
  const paths = result.stderr.match(/\.\/(base|global|pg_xact|pg_multixact|pg_twophase|pg_tblspc)\b[\w./]*/g) ?? [];
  const skipped = result.code === 0 ? paths.find((path) => !isCopied(path)) : undefined;
  if (skipped === undefined) return result;
  const error = `error: the copy lacks ${skipped}, a symbolic link on the source. Put its target in its place`;
  return { ...result, code: 1, stderr: `pg_basebackup: ${error}\n` };
}

export type CopiedBytes = { readonly done: number; readonly total: number };

/**
 * Returns the progress in bytes from the output of `pg_basebackup --progress` or `pg_rewind --progress`. A progress
 * line has the form `1234/5678 kB (21%), …`.
 */
export function parseCopyProgress(text: string): CopiedBytes | undefined {
  const found = [...text.matchAll(/(\d+)\/\s*(\d+) kB \(/g)].at(-1);
  return found === undefined ? undefined : { done: Number(found[1]) * 1024, total: Number(found[2]) * 1024 };
}

/** A user-defined tablespace of the primary. `location`: its path in base64, because a path need not be UTF-8. */
export type SourceTablespace = { readonly oid: string; readonly bytes: number; readonly location: string };

/** The size and the tablespaces of the primary from which a base backup is taken. */
export type SourceSize = {
  /** The size of the default tablespace. */
  readonly bytes: number;
  readonly tablespaces: readonly SourceTablespace[];
};

// A replication role may not call pg_tablespace_size for other tablespaces, but has the functions of pg_rewind.
// PostgreSQL checks the right to call a function even in a branch that it does not take. So this query is a text.
const sumFilesSql = `select sum((pg_stat_file(file, true)).size) as n from (select db || '/' || pg_ls_dir(db, true, false) as file
 from (select top || '/' || pg_ls_dir(top, true, false) as db from (select %1$L || '/' || pg_ls_dir(%1$L, true, false) as top) a
 where top ~ '/PG_%2$s_[0-9]+$') b where db ~ '/[0-9]+$') c`;

/**
 * Prints `BYTES|OID:BYTES:LOCATION …`. For a tablespace that the role cannot measure, the size is all that the
 * databases have besides.
 */
export const sourceSizeSql = `with measured as (select oid, pg_tablespace_location(oid) as location, case
 when pg_has_role('pg_read_all_stats', 'usage') or has_tablespace_privilege(oid, 'create')
  or oid = (select dattablespace from pg_database where datname = current_database()) then pg_tablespace_size(oid)
 when oid <> 1663 and has_function_privilege('pg_ls_dir(text, boolean, boolean)', 'execute')
  and has_function_privilege('pg_stat_file(text, boolean)', 'execute')
 then coalesce(substring(query_to_xml(format($sum$${sumFilesSql}$sum$, 'pg_tblspc/' || oid,
  current_setting('server_version_num')::int / 10000), false, true, '')::text from '<n>([0-9]+)')::bigint, 0)
 end as bytes from pg_tablespace where oid <> 1664),
sized as (select oid, location, coalesce(bytes, greatest(0, (select sum(pg_database_size(oid)) from pg_database
 where has_database_privilege(oid, 'connect')) - (select coalesce(sum(bytes), 0) from measured))) as bytes from measured)
select sum(bytes) filter (where oid = 1663), coalesce(string_agg(oid || ':' || bytes || ':'
 || translate(encode(convert_to(location, getdatabaseencoding()), 'base64'), chr(10), ''), ' ' order by oid) filter (where oid <> 1663), '')
from sized`;

/** Matches the answer to `sourceSizeSql`. */
const sourceSizePattern = '(0|[1-9][0-9]{0,14})[|]([0-9]{1,10}:(0|[1-9][0-9]{0,14}):[A-Za-z0-9+/=]+( |$))*';

/**
 * Returns the psql command that prints the primary's size and tablespaces. `service`: an entry of a libpq service file.
 */
export function sourceSizeArgv(psql: string, service: string): Argv {
  return [psql, '-XAtq', '-d', `service=${service}`, '-c', sourceSizeSql];
}

export function parseSourceSize({ code, stdout, stderr, failure }: Result): SourceSize {
  const [line] = new RegExp(`^${sourceSizePattern}$`, 'm').exec(stdout) ?? [];
  if (code !== 0 || line === undefined)
    throw new OperationalError(`the primary did not report its size: ${failure ?? extractErrors(stderr)}`);
  const tablespaces = [...line.matchAll(/(\d+):(\d+):(\S+)/g)].map(([, oid = '', bytes, location = '']) => ({
    oid,
    bytes: Number(bytes),
    location,
  }));
  return { bytes: parseInt(line, 10), tablespaces };
}
