// Finds out where the live server will store a table, and refuses one that does not fit there.
import { join } from 'node:path';
import { realPath } from '../../../lib/host/files/disk.ts';
import { readBoolean, readCount, readText } from '../../../lib/postgres/client/row.ts';
import { expectFreeSpace } from '../../work-directory.ts';
import { queryRow, type Servers } from '../sessions.ts';
import type { Omission } from './paste.ts';

export type Room = {
  /** The original's tablespaces that the owner can still use. */
  readonly tablespaces: readonly string[];
  readonly lostPlaces: readonly Omission[];
  readonly directories: readonly string[];
  /**
   * True if a publication has all tables. The subscribers would stop at the first row for a table that they lack. So
   * the table is filled while it is unlogged, and then rewritten.
   */
  readonly isUnlogged: boolean;
};

const sizesSql = `select coalesce(spcname, '') as name, sum(pg_table_size(part))::float8 as bytes,
 string_agg(format('alter %s %s set tablespace %s', case when relkind in ('i', 'I') then 'index' else 'table' end, part, quote_ident(spcname)), '; ') as sql
 from parts join pg_class c on c.oid = part left join pg_tablespace t on t.oid = reltablespace group by 1`;

const placeSql = `select spcname = $1 as is_same, case t.oid when 1663 then 'base' else 'pg_tblspc/' || t.oid end as path
 from pg_tablespace t, pg_database where datname = current_database()
 and (t.oid = dattablespace or spcname = $1 and has_tablespace_privilege($2::name, t.oid, 'create')) order by 1 desc`;

const serverSql = `select exists (select from pg_publication where puballtables) as publishes,
 pg_size_bytes(current_setting('max_wal_size'))::float8 as wal_bytes`;

export async function requireRoom({ job, source, live }: Servers, owner: string): Promise<Room> {
  const { data, archive } = job.settings;
  const server = await queryRow(live, serverSql);
  const isUnlogged = readBoolean(server, 'publishes');
  const places = [];
  for (const size of await source.query(sizesSql)) {
    const name = readText(size, 'name');
    const bytes = readCount(size, 'bytes');
    const place = await queryRow(live, placeSql, [name, owner]);
    const directory = realPath(join(data, readText(place, 'path')));
    places.push({ name, bytes, directory, sql: readText(size, 'sql'), isSame: readBoolean(place, 'is_same') });
  }
  const total = places.reduce((sum, { bytes }) => sum + bytes, 0);
  const needs = [
    ...places,
    ...(isUnlogged ? places : []),
    { directory: realPath(join(data, 'pg_wal')), bytes: Math.min(total, readCount(server, 'wal_bytes')) },
    ...(archive === undefined ? [] : [{ directory: archive.directory, bytes: total }]),
  ];
  expectFreeSpace(needs);
  return {
    tablespaces: places.filter(({ isSame }) => isSame).map(({ name }) => name),
    lostPlaces: places
      .filter(({ name, isSame }) => name !== '' && !isSame)
      .map(({ name, sql }) => ({ what: `the place in the tablespace ${name}, which the owner cannot use`, sql })),
    directories: [...new Set(needs.map(({ directory }) => directory))],
    isUnlogged,
  };
}
