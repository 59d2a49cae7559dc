import { randomBytes } from 'node:crypto';
import { readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import type { Compression } from '../../../../meta/wal/archive.ts';
import { listArchive } from '../../../../backup/wal/archive-contents/listing.ts';
import { listReadableSegments } from '../../../../backup/wal/archive-contents/reach.ts';
import { archiveFile } from '../../../../backup/wal/archive.ts';
import { parseWalFileCommand } from '../../../../backup/wal/command-line.ts';
import { nodeFileSystem } from '../../../../backup/wal/disk.ts';
import { restoreFile } from '../../../../backup/wal/restore.ts';
import { first, place, remove, segment, segmentBytes, type Place } from './archive-of.ts';

let at: Place;
beforeEach(() => void (at = place()));
afterEach(() => remove(at));

const stored = (name = first): string => join(at.directory, name);
const copy = (): string => join(at.root, 'copy');
const archive = (compression: Compression, name = first) =>
  archiveFile({ path: join(at.data, name), name, directory: at.directory, writer: 'w', compression }, nodeFileSystem);
const restore = () =>
  restoreFile({ name: first, path: copy(), directory: at.directory, standby: false }, nodeFileSystem);
const countReadable = (): number => listReadableSegments({ listing: listArchive(at.directory), segmentBytes }).length;

it('a compressed segment keeps its name, counts as readable, and is restored as it was', () => {
  expect(archive('zstd')).toEqual({ code: 0 });
  expect(statSync(stored()).size).toBeLessThan(1000);
  expect([countReadable(), restore()]).toEqual([1, { code: 0 }]);
  expect(readFileSync(copy()).equals(segment('a'))).toBe(true);
});

it.each([
  ['zstd', 'none'],
  ['none', 'zstd'],
  ['zstd', 'zstd'],
] as const)('archived with %s, a segment is accepted again with %s, and another is refused', (before, after) => {
  archive(before);
  const file = readFileSync(stored());
  expect(archive(after)).toEqual({ code: 0 });
  writeFileSync(join(at.data, first), segment('a').fill('b', 5000));
  expect(archive(after)).toEqual({ code: 1, says: expect.stringContaining('differs from 0/101388 on') });
  expect(readFileSync(stored()).equals(file)).toBe(true);
});

it.each([
  ['a history file', '00000002.history', Buffer.from('1\t0/3000000\tpromoted\n'.repeat(20))],
  ['a segment that would grow', first, Buffer.concat([segment('a').subarray(0, 40), randomBytes(segmentBytes - 40)])],
])('%s stays plain', (_, name, content) => {
  writeFileSync(join(at.data, name), content);
  archive('zstd', name);
  expect(readFileSync(stored(name)).equals(content)).toBe(true);
});

it('no changed byte gives other WAL: the recovery stops, or the byte has no meaning', () => {
  archive('zstd');
  const file = readFileSync(stored());
  for (const position of file.keys()) {
    writeFileSync(stored(), Buffer.from(file).fill(file.readUInt8(position) ^ 1, position, position + 1));
    const isRestored = restore().code !== 255;
    expect([position, isRestored && !readFileSync(copy()).equals(segment('a'))]).toEqual([position, false]);
  }
});

it('a truncated file is no readable segment, is not restored, and does not count as archived', () => {
  archive('zstd');
  truncateSync(stored(), 70);
  expect(countReadable()).toBe(0);
  expect(restore()).toEqual({ code: 255, says: expect.stringContaining('damaged: the compressed file has 70 bytes') });
  expect(archive('zstd')).toEqual({ code: 1, says: expect.stringContaining('Move that file out of the archive') });
});

it.each([
  ['archive', 'zstd', 'zstd'],
  ['archive', 'gzip', undefined],
  ['restore', 'zstd', undefined],
])('cfha wal %s --compression %s', (action, value, parsed) =>
  expect(parseWalFileCommand(['wal', action, 'a', 'b', '--compression', value])?.compression).toBe(parsed),
);
