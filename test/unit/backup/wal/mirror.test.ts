import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { nodeFileSystem } from '../../../../backup/wal/disk.ts';
import { restoreFromEitherArchive, type MirrorRequest } from '../../../../backup/wal/mirror.ts';
import { first, place, remove, segment, systemId, type Place } from './archive-of.ts';

const history = '1\t0/580000\tno recovery target specified\n';
const [beforeFork, abandoned, promoted] = [
  '000000010000000000000004',
  '000000010000000000000005',
  '000000020000000000000005',
];

let own: Place;
let other: Place;
beforeEach(() => {
  [own, other] = [place(), place()];
  for (const folder of ['global', 'pg_wal']) mkdirSync(join(own.data, folder));
  const control = Buffer.alloc(8);
  control.writeBigUInt64LE(BigInt(systemId));
  writeFileSync(join(own.data, 'global/pg_control'), control);
  writeFileSync(join(own.data, 'pg_wal/00000002.history'), history);
});
afterEach(() => [own, other].forEach(remove));

const store = ({ directory }: Place, name: string, content: Buffer | string = segment('a')) =>
  writeFileSync(join(directory, name), content);
const restore = (name: string, more: Partial<MirrorRequest> = {}) =>
  restoreFromEitherArchive(
    {
      name,
      path: join(own.data, 'copy'),
      directory: own.directory,
      mirror: other.directory,
      data: own.data,
      standby: true,
      ...more,
    },
    nodeFileSystem,
  );

it('the mirror replaces a missing or damaged file', () => {
  store(other, first, segment('m'));
  expect(restore(first)).toEqual({ code: 0 });
  store(own, first, segment('a', { bytes: 4096 }));
  expect(restore(first, { standby: false })).toEqual({ code: 0 });
  expect(readFileSync(join(own.data, 'copy')).equals(segment('m'))).toBe(true);
});

it('a missing mirror is nothing to a standby, and stops a recovery', () => {
  expect(restore(first, { mirror: '/nowhere' })).toEqual({ code: 1 });
  expect(restore(first, { mirror: '/nowhere', standby: false }).code).toBe(255);
});

it('only a standby reads a mirror without a mark', () => {
  store(other, first);
  rmSync(join(other.directory, 'cfha-archive.json'));
  expect([true, false].map((standby) => restore(first, { standby }).code)).toEqual([0, 255]);
});

it('a server gets no segment that its history has abandoned', () => {
  for (const name of [beforeFork, abandoned, promoted]) store(own, name);
  expect([beforeFork, abandoned, promoted].map((name) => restore(name).code)).toEqual([0, 1, 0]);
});

it('a server gets no segment of another timeline with the same number', () => {
  store(other, promoted);
  store(other, '00000002.history', history);
  expect(restore(promoted).code).toBe(0);
  store(other, '00000002.history', history.replace('58', '57'));
  expect(restore(promoted)).toEqual({ code: 1 });
});

it('a server gets no segment of another system', () => {
  store(other, first, segment('a', { system: '8' }));
  expect(restore(first)).toEqual({ code: 1, says: expect.stringContaining('not the system of this server') });
});

it('only a recovery gets history files', () => {
  store(own, '00000003.history', history);
  expect([true, false].map((standby) => restore('00000003.history', { standby }).code)).toEqual([1, 0]);
});
