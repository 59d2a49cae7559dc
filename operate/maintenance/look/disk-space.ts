// Finds where a task writes, and measures the free space there. An index, its sort files and the WAL can each have
// their own file system.
import { realpathSync, statfsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readCount, readList, readText, requireRow } from '../../../lib/postgres/client/row.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import type { Demand, FileSystemSpace } from '../rules/governor.ts';
import type { Task } from '../rules/tasks.ts';

// A sort writes to the tablespaces in temp_tablespaces, or else to the database's default tablespace, in which pg_class
// is.
const placesSql = `select coalesce(pg_relation_filepath($1::oid), '') as file, pg_relation_filepath('pg_class') as catalog,
 (select coalesce(json_agg(case spcname when 'pg_default' then 'base' else 'pg_tblspc/' || oid end), '[]') from pg_tablespace
  where array[spcname::text, quote_ident(spcname)] && regexp_split_to_array(current_setting('temp_tablespaces'), '\\s*,\\s*'))::text as temporary,
 pg_size_bytes(current_setting('max_wal_size'))::float8 as wal, pg_size_bytes(current_setting('maintenance_work_mem'))::float8 as memory`;

/**
 * Returns what a task will write. A rebuild writes the new index beside the old one, and as much again as WAL, of which
 * checkpoints keep about max_wal_size. The sort needs the same size on disk, unless it fits into memory. `session`: in
 * the task's database.
 */
export async function listDemands(data: string, task: Task, { query }: Session): Promise<readonly Demand[]> {
  const demand = (path: string, bytes: number): Demand => ({ path: realpathSync(join(data, path)), bytes });
  if (task.action === 'vacuum') return [demand('pg_wal', 0)];
  const row = requireRow((await query(placesSql, [task.oid]))[0]);
  const freshBytes = task.bytes - task.wastedBytes;
  const temporary = readList(row, 'temporary').map(String);
  const sortPaths = temporary.length > 0 ? temporary : [dirname(readText(row, 'catalog'))];
  // In memory, an entry takes up to three times the bytes that it has in the index.
  const sortBytes = 3 * freshBytes < readCount(row, 'memory') ? 0 : freshBytes;
  return [
    demand(dirname(readText(row, 'file')), freshBytes),
    demand('pg_wal', Math.min(freshBytes, readCount(row, 'wal'))),
    ...sortPaths.map((path) => demand(path, sortBytes)),
  ];
}

export function addFreeSpace(demand: Demand): Demand & FileSystemSpace {
  const { bavail, blocks, bsize } = statfsSync(demand.path);
  return { ...demand, device: statSync(demand.path).dev, freeBytes: bavail * bsize, totalBytes: blocks * bsize };
}
