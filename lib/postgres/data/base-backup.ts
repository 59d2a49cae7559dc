// Builds the commands that take and verify a base backup, and reads their output.
// https://www.postgresql.org/docs/current/app-pgbasebackup.html
import { dirname } from 'node:path';
import { OperationalError, type Argv, type Result } from '../../host/processes/exec.ts';
import { extractErrors } from '../client/libpq/stderr.ts';

/** Returns the command that takes a base backup. `into`: an empty directory. pg_basebackup flushes all files to disk before it exits. */
export function baseBackupArgv(pgctl: string, service: string, into: string): Argv {
  const program = `${dirname(pgctl)}/pg_basebackup`;
  return [
    program,
    '-D',
    into,
    '-d',
    `service=${service}`,
    '-X',
    'stream',
    '-c',
    'fast',
    '-w',
    '--progress',
    `--label=${cloneLabel}`,
  ];
}

/**
 * Returns the command that prints the version of pg_controldata. That is also the server's version, because pg_controldata is in the same
 * bindir.
 */
export function serverVersionArgv(pgctl: string): Argv {
  return [`${dirname(pgctl)}/pg_controldata`, '--version'];
}

/**
 * Returns true if the output of `serverVersionArgv` shows PostgreSQL 13 or later, whose base backups have a manifest.
 * https://www.postgresql.org/docs/13/app-pgverifybackup.html
 */
export function supportsManifests({ stdout }: Result): boolean {
  return Number(/\(PostgreSQL\) (\d+)/.exec(stdout)?.[1]) >= 13;
}

/**
 * Returns the command that compares each file of a base backup with its manifest, and reads the WAL that the backup needs. The command
 * exits at the first difference. Some distributions ship pg_waldump in a separate package. Without pg_waldump the WAL is not checked until
 * PostgreSQL starts and reads it.
 */
export function verifyBackupArgv(pgctl: string, copy: string, hasWalDump: boolean): Argv {
  return [`${dirname(pgctl)}/pg_verifybackup`, '--exit-on-error', ...(hasWalDump ? [] : ['--no-parse-wal']), copy];
}

export type CopiedBytes = { readonly done: number; readonly total: number };

/**
 * Returns the progress in bytes from the output of `pg_basebackup --progress` or `pg_rewind --progress`. A progress line has the form
 * `1234/5678 kB (21%), …`.
 */
export function parseCopyProgress(text: string): CopiedBytes | undefined {
  const found = [...text.matchAll(/(\d+)\/\s*(\d+) kB \(/g)].at(-1);
  return found === undefined ? undefined : { done: Number(found[1]) * 1024, total: Number(found[2]) * 1024 };
}

/** The size and the tablespaces of the primary from which a base backup is taken. */
export type SourceSize = {
  /** The size of the default tablespace. Without user-defined tablespaces, only the shared catalogs are stored elsewhere. */
  readonly bytes: number;
  /** The names of user-defined tablespaces. pg_basebackup would create them at the same paths as on the primary. */
  readonly tablespaces: readonly string[];
};

const sourceSizeSql = `select pg_tablespace_size('pg_default'),
 coalesce((select string_agg(spcname, ' ' order by spcname) from pg_tablespace where spcname not in ('pg_default', 'pg_global')), '')`;

/** Returns the psql command that prints the primary's size and tablespaces. `service`: an entry of a libpq service file. */
export function sourceSizeArgv(psql: string, service: string): Argv {
  return [psql, '-XAtq', '-d', `service=${service}`, '-c', sourceSizeSql];
}

export function parseSourceSize({ code, stdout, stderr, failure }: Result): SourceSize {
  const [, bytes, names = ''] = /^(\d{1,15})\|(.*)$/m.exec(stdout) ?? [];
  if (code !== 0 || bytes === undefined)
    throw new OperationalError(`the primary did not report its size: ${failure ?? extractErrors(stderr)}`);
  return { bytes: Number(bytes), tablespaces: names.split(' ').filter(Boolean) };
}

/**
 * The label of the base backups that `cfha scan` takes only to check the data, and then discards. No restore can start from such a backup.
 */
export const discardedBackupLabel = 'cfha scan';

/**
 * The label of the base backups that become a server's data, or serve a dry run. Without the label, `cfha wal prune` could not distinguish
 * them from the backups of an administrator.
 */
export const cloneLabel = 'cfha clone';
