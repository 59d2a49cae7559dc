import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals';
import { buildSegmentName } from '../../../../lib/postgres/wal/timeline-history.ts';
import { archiveWithBacklog } from '../../../../backup/wal/backlog.ts';
import { nodeFileSystem, type FileSystem } from '../../../../backup/wal/disk.ts';
import { failing, first, place, remove, seen, segment, segmentBytes, type Place } from './archive-of.ts';

jest.spyOn(console, 'error').mockImplementation(() => undefined);

const name = (number: number): string => buildSegmentName(1, BigInt(number * segmentBytes), segmentBytes);
const names = (...numbers: readonly number[]): string[] => numbers.map(name);

let at: Place;
const status = (): string => join(at.root, 'data/archive_status');
const wait = (file: string): void => writeFileSync(join(status(), `${file}.ready`), '');

function fillBacklog(segments: number): void {
  at = place();
  mkdirSync(status());
  for (let number = 1; number <= segments; number++) {
    writeFileSync(join(at.data, name(number)), segment(String(number)));
    wait(name(number));
  }
}

beforeEach(() => fillBacklog(5));
afterEach(() => remove(at));

const request = () => ({ path: join(at.data, first), name: first, directory: at.directory, writer: 'db1.1' });
const archive = (disk: FileSystem = nodeFileSystem, mayContinue = () => true) =>
  archiveWithBacklog(request(), disk, mayContinue);
const listArchived = (): string[] => Object.keys(seen(at.directory)).sort();
const listDone = (): string[] =>
  readdirSync(status())
    .flatMap((mark) => /^(.*)\.done$/.exec(mark)?.[1] ?? [])
    .sort();

it('the waiting segments are archived and marked, but the first mark and the last segment are left to PostgreSQL', () => {
  expect(archive()).toEqual({ code: 0 });
  expect([listArchived(), listDone()]).toEqual([names(1, 2, 3, 4), names(2, 3, 4)]);
});

it('a caller that is not the archiver gets only its own file archived', () => {
  expect(archiveWithBacklog(request(), nodeFileSystem)).toEqual({ code: 0 });
  expect([listArchived(), listDone()]).toEqual([names(1), []]);
});

it('no segment is started after the limit', () => {
  archive(nodeFileSystem, () => listDone().length < 1);
  expect([listArchived(), listDone()]).toEqual([names(1, 2), names(2)]);
});

it.each([
  ['a history file', '00000002.history', names(1)],
  ['an earlier segment', name(0), names(1)],
  ['a backup history file', `${name(3)}.00000028.backup`, names(1, 2)],
])('no segment overtakes %s', (_, file, archived) => {
  wait(file);
  archive();
  expect(listArchived()).toEqual(archived);
});

it('another primary’s segment stays, and nothing after it is archived', () => {
  writeFileSync(join(at.directory, name(3)), segment('x'));
  const theirs = seen(at.directory);
  expect(archive()).toEqual({ code: 0, says: expect.stringContaining('two servers have written it') });
  expect([listArchived(), listDone()]).toEqual([names(1, 2, 3), names(2)]);
  expect(seen(at.directory)).toMatchObject(theirs);
});

it('a segment is marked only after its file and its name are on the disk', () => {
  const { disk, names: calls } = failing(Infinity, 'killed');
  archive(disk);
  const order = calls.filter((call) => ['fsyncSync', 'linkSync', 'renameSync'].includes(call)).join(' ');
  expect(order).toMatch(/^(fsyncSync linkSync fsyncSync fsyncSync)( \1 renameSync){3}$/);
});

it('after a kill at any call, each marked segment is in the archive', () => {
  for (let n = 0, calls = Infinity; n < calls; n++) {
    remove(at);
    fillBacklog(3);
    const broken = failing(n, 'killed');
    const { code } = archive(broken.disk);
    for (const one of [...(code === 0 ? [first] : []), ...listDone()]) expect(listArchived()).toContain(one);
    calls = broken.calls() + Number(broken.calls() > n);
  }
});
