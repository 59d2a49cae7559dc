// Tells a database that has lost its files from one that is being dropped.
import { join } from 'node:path';
import { readByteRange } from '../../host/files/bounded-read.ts';
import { readBoolean, readCount, readText } from '../../postgres/client/row.ts';
import { describeError, type Job } from '../job.ts';
import { queryServer, withSession } from '../server.ts';

export type DatabaseState = {
  readonly oid: number;
  readonly name: string;
  readonly isOpen: boolean;
  readonly isTemplate: boolean;
  /** DROP DATABASE has made the database unusable, and has not committed. */
  readonly isDropped: boolean;
  /** That statement has not rolled back either. */
  readonly isDropUnderWay: boolean;
  /** A sentence about a file without which no session starts, and whose absence no drop explains. */
  readonly loss: string | undefined;
};

const databasesSql = `select d.oid, datname, datallowconn, datistemplate, xmax::text::float8 as xmax, datconnlimit = -2 as invalid,
 (select coalesce(min(file), '') from unnest(array['pg_filenode.map', 'PG_VERSION']) name, concat_ws('/', root, d.oid, name) file
   where pg_stat_file(file, true) is null) as missing
 from pg_database d, pg_control_system(), lateral (select case when dattablespace = 1663 then 'base' else
   format('pg_tblspc/%s/PG_%s_%s', dattablespace, current_setting('server_version_num')::int / 10000, catalog_version_no) end as root) r
 order by datname`;

/**
 * Before its commit, DROP DATABASE marks the database as invalid, deletes its row, and removes its files. Older minor
 * versions set no mark, so there the only evidence is the unfinished transaction in the row's xmax.
 */
export async function listDatabaseStates(data: string): Promise<readonly DatabaseState[]> {
  return (await queryServer(data, databasesSql)).map((row) => {
    const isInvalid = readBoolean(row, 'invalid');
    const missing = readText(row, 'missing');
    const xmax = readCount(row, 'xmax');
    const isDropUnderWay = (isInvalid || missing !== '') && xmax !== 0 && !hasEnded(data, xmax);
    const isDropped = isInvalid || isDropUnderWay;
    return {
      oid: readCount(row, 'oid'),
      name: readText(row, 'datname'),
      isOpen: readBoolean(row, 'datallowconn'),
      isTemplate: readBoolean(row, 'datistemplate'),
      isDropped,
      isDropUnderWay,
      loss: isDropped || missing === '' ? undefined : `${missing} is missing`,
    };
  });
}

/** A session in a template would make CREATE DATABASE fail. */
export const isOrdinary = ({ isOpen, isTemplate, isDropped }: DatabaseState): boolean =>
  isOpen && !isTemplate && !isDropped;

/** Returns true if DROP DATABASE explains why a session has failed. */
export async function wasDropped(job: Job, { oid, name }: DatabaseState): Promise<boolean> {
  const { data } = job.settings;
  // DROP DATABASE ends the sessions before it commits. A new session waits for that commit.
  await withSession({ data, database: name }, () => Promise.resolve()).catch((error: unknown) =>
    job.progress(describeError(error)),
  );
  // On a standby it does not wait, and finds the database marked as invalid.
  return (await queryServer(data, 'select from pg_database where oid = $1 and datconnlimit <> -2', [oid])).length === 0;
}

/**
 * Returns true if the WAL had the commit or rollback of a transaction. SQL calls a transaction that never ended
 * "aborted" as well, so the function reads its two bits in pg_xact (clog.c). An end since the last checkpoint may be
 * missed.
 */
function hasEnded(data: string, xid: number): boolean {
  const perFile = 32 * 8192 * 4;
  const file = join(
    data,
    'pg_xact',
    Math.floor(xid / perFile)
      .toString(16)
      .toUpperCase()
      .padStart(4, '0'),
  );
  const from = Math.floor((xid % perFile) / 4);
  return (((readByteRange(file, { from, to: from + 1 })?.[0] ?? 0) >> ((xid % 4) * 2)) & 3) !== 0;
}
