import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { addRenameFallback } from '../../../../sites/commands/wal-archive.ts';
import { archiveFile } from '../../../../backup/wal/archive.ts';
import { nodeFileSystem } from '../../../../backup/wal/disk.ts';
import { fault, first, place, remove, segment, type Place } from '../../backup/wal/archive-of.ts';

let at: Place;
beforeEach(() => {
  at = place();
});
afterEach(() => remove(at));

/** `meanwhile` is called between the copy and the failed link. */
function archiveWithoutLinks(meanwhile: () => void = () => undefined) {
  const linkSync = (): void => {
    meanwhile();
    throw fault('EOPNOTSUPP');
  };
  const request = { path: join(at.data, first), name: first, directory: at.directory, writer: 'db1.1' };
  return archiveFile(request, addRenameFallback({ ...nodeFileSystem, linkSync }));
}

it('a site archives without hard links', () => {
  expect(archiveWithoutLinks()).toEqual({ code: 0 });
  expect(readdirSync(at.directory)).toEqual([first, 'cfha-archive.json']);
  expect(readFileSync(join(at.directory, first)).equals(segment('a'))).toBe(true);
});

it('a file that has appeared during the copy stays', () => {
  expect(archiveWithoutLinks(() => writeFileSync(join(at.directory, first), 'other')).code).toBe(1);
  expect(readFileSync(join(at.directory, first), 'utf8')).toBe('other');
});
