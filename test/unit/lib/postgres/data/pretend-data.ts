// Directories with the shape of a database, whose files say which data they belong to.
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export function write(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

type Shape = { readonly tablespace?: string; readonly wal?: string; readonly version?: number };

/** Makes a data directory. `tablespace` and `wal`: the targets of its links. */
export function makeData(data: string, name: string, { tablespace, wal, version = 15 }: Shape = {}): void {
  write(join(data, 'PG_VERSION'), `${version}\n`);
  write(join(data, 'base/1'), name);
  mkdirSync(join(data, 'pg_tblspc'));
  write(join(wal ?? join(data, 'pg_wal'), `0000000${name.length}${'0'.repeat(16)}`), name);
  if (wal !== undefined) symlinkSync(wal, join(data, 'pg_wal'));
  if (tablespace === undefined) return;
  write(join(tablespace, `PG_${version}_1/5/1`), name);
  symlinkSync(tablespace, join(data, 'pg_tblspc/16384'));
}

/** Returns what a server would find in the data directory, in its tablespace, and in each WAL segment. */
export function readData(data: string): readonly string[] {
  const read = (path: string): string => (existsSync(join(data, path)) ? readFileSync(join(data, path), 'utf8') : '');
  const segments = readdirSync(join(data, 'pg_wal')).filter((name) => name.startsWith('0'));
  const tablespace = `pg_tblspc/16384/PG_${read('PG_VERSION').trim()}_1/5/1`;
  return ['base/1', tablespace, ...segments.map((name) => `pg_wal/${name}`)].map(read);
}
