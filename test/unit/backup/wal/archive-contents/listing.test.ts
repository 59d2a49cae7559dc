import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { formatBackupDescription, readBackupCatalog } from '../../../../../backup/wal/archive-contents/backups.ts';
import { listArchive } from '../../../../../backup/wal/archive-contents/listing.ts';
import { first, place, remove } from '../archive-of.ts';

it('a file that is gone after the listing is left out, and so is the backup of a scan', () => {
  const at = place();
  symlinkSync('gone', join(at.directory, first));
  writeFileSync(join(at.directory, `${first}.00000028.backup`), 'BACKUP FROM: primary\nLABEL: cfha scan\n');
  expect(listArchive(at.directory).files).toEqual([]);
  remove(at);
});

it.each([
  ['cfha clone', []],
  ['cfha 20261219T010000Z', ['catalog']],
  ['pg_basebackup base backup', ['unknown']],
  ['weekly', ['backup']],
])('a base backup with the label %s is listed as %j', (label, purposes) => {
  const at = place();
  writeFileSync(join(at.directory, `${first}.00000028.backup`), `BACKUP FROM: primary\nLABEL: ${label}\n`);
  expect(listArchive(at.directory).files.map(({ purpose }) => purpose)).toEqual(purposes);
  remove(at);
});

it('the catalog has complete backups, names unreadable ones, and ignores unfinished ones', () => {
  const at = place();
  const folder = join(at.directory, 'backups');
  const backup = { id: '20261219T010000Z', endedMs: 0, timeline: 1, end: 0x3000100n, bytes: 5 };
  expect(readBackupCatalog(at.directory)).toEqual({ backups: [], unreadable: [] });
  for (const name of [backup.id, '20261220T010000Z', 'unfinished-db1'])
    mkdirSync(join(folder, name), { recursive: true });
  writeFileSync(join(folder, backup.id, 'backup.json'), formatBackupDescription(backup));
  expect(readBackupCatalog(at.directory)).toEqual({
    backups: [backup],
    unreadable: [join(folder, '20261220T010000Z')],
  });
  remove(at);
});
