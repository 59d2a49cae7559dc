// Messages, marks, notes and settings of an archive, and files that are compared.
import { mkdirSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { listArchive } from '../../../../backup/wal/archive-contents/listing.ts';
import { markFileName, readArchiveMark } from '../../../../backup/wal/archive-contents/mark.ts';
import { readStandbyNotes } from '../../../../backup/wal/archive-contents/standby-notes.ts';
import {
  copyBytes,
  findDifference,
  readFirstBytes,
  nodeFileSystem,
  syncDirectory,
  withOpenFile,
} from '../../../../backup/wal/disk.ts';
import { formatError, ExpectedError } from '../../../../backup/wal/outcome.ts';
import { parseWalSettings } from '../../../../backup/wal/settings.ts';
import { planPruning, removeArchivedFiles, writeStandbyNote } from '../../../../backup/wal/archive-changes.ts';
import { fault, first, place, remove, systemId, type Place } from './archive-of.ts';

let at: Place;
beforeEach(() => void (at = place()));
afterEach(() => remove(at));
const put = (name: string, content: string | Buffer): string => {
  writeFileSync(join(at.directory, name), content);
  return join(at.directory, name);
};

it.each([
  [-122, 'the quota is used up (EDQUOT, fsync)'],
  [-116, 'the NFS file handle is stale'],
])('the error %i of NFS, for which Node.js has no name, is explained', (errno, text) => {
  const code = `Unknown system error ${errno}`;
  expect(formatError(Object.assign(new Error(code), { code, errno, syscall: 'fsync' }))).toContain(text);
});

it('an error is one line, with its cause and place', () => {
  expect(formatError(new ExpectedError('no'))).toBe('no');
  expect(formatError(new Error('a\nb'))).toBe('internal error: a b');
  const full = Object.assign(new Error('ENOSPC: x'), { code: 'ENOSPC', syscall: 'write' });
  expect(formatError(full)).toBe('the file system is full (ENOSPC, write). Free space or inodes: df -h, df -i');
  expect(formatError(Object.assign(full, { path: '/a' }))).toBe(
    'the file system is full (ENOSPC, write /a). Free space or inodes: df -h, df -i',
  );
  expect(formatError(Object.assign(new Error('odd'), { code: 'EODD', syscall: 'read' }))).toMatch(
    /^odd \(EODD, read\)/,
  );
});

describe('the mark of an archive', () => {
  it.each([
    ['[]'],
    ['"x"'],
    ['null'],
    ['{'],
    ['{"systemId": 7, "id": "a"}'],
    ['{"systemId": "x", "id": "a"}'],
    ['{"systemId": "7"}'],
  ])('%s is damaged', (text) => {
    put(markFileName, text);
    expect(() => readArchiveMark(nodeFileSystem, at.directory)).toThrow(
      'is damaged: the system identifier or the archive ID is missing or invalid',
    );
  });

  it('names its system', () => expect(readArchiveMark(nodeFileSystem, at.directory)).toEqual({ systemId, id: 'abc' }));
});

it('a note without a position or a time is none', () => {
  const time = '2026-11-25T12:00:00.000Z';
  for (const [n, text] of [
    `{"from":"0/1","at":"x"}`,
    `{"from":"x","at":"${time}"}`,
    `{"from":1,"at":"${time}"}`,
    `{"from":"0/1","at":1}`,
    'null',
    '7',
  ].entries())
    put(`cfha-standby.db${n}.json`, text);
  expect(readStandbyNotes(at.directory)).toEqual([]);
  put('cfha-standby.db9.json', `{"from":"0/1","at":"${time}"}`);
  expect(readStandbyNotes(at.directory)).toEqual([{ node: 'db9', from: 1n, at: Date.parse(time) }]);
});

describe('wal.conf', () => {
  it('has times, paths and a user', () => {
    const text = 'directory = /a\nkeepDays = 24h\nstandbyDays = 9999\ndata = /d\nuser = a.b-c_1\ncompression = zstd\n';
    expect(parseWalSettings(text)).toEqual({
      directory: '/a',
      keepDays: 1,
      standbyDays: 9999,
      data: '/d',
      user: 'a.b-c_1',
      compression: 'zstd',
    });
    expect(parseWalSettings('')).toEqual({
      directory: undefined,
      keepDays: 3,
      standbyDays: 7,
      data: undefined,
      user: 'postgres',
      compression: 'none',
    });
  });

  it.each([
    ['keepDays = 0', 'keepDays = a whole number of days from 1 to 9999'],
    ['standbyDays = 10000', 'standbyDays = a whole number of days from 1 to 9999'],
    ['data = d', 'data = an absolute path'],
    ['user = 1a', 'user = a user’s name'],
    ['what = 1', 'one of directory, keepDays, standbyDays, data, user'],
    [`x${'y'.repeat(80)}`, 'one of directory, keepDays, standbyDays, data, user'],
  ])('refuses "%s", and names what it expects', (line, expected) =>
    expect(() => parseWalSettings(`\n${line}`)).toThrow(
      `/etc/cfha/wal.conf, line 2: "${line.slice(0, 60)}" is not ${expected}`,
    ),
  );
});

describe('two files', () => {
  const size = 1 << 20;
  const differ = (a: Buffer | string, b: Buffer | string) => findDifference(nodeFileSystem, put('a', a), put('b', b));

  it('are equal, or have a first difference', () => {
    expect(differ('abc', 'abc')).toBeUndefined();
    expect(differ('abc', 'xbc')).toEqual({ at: 0, sizes: [3, 3] });
    expect(differ('abc', 'abd')).toEqual({ at: 2, sizes: [3, 3] });
    expect(differ('abc', 'ab')).toEqual({ at: 2, sizes: [3, 2] });
    expect(differ('', 'a')).toEqual({ at: 0, sizes: [0, 1] });
  });

  it('are compared beyond the first million bytes', () => {
    const long = Buffer.alloc(size + 2, 'a');
    expect(differ(long, long)).toBeUndefined();
    expect(differ(long, Buffer.concat([long.subarray(0, size + 1), Buffer.from('b')]))).toEqual({
      at: size + 1,
      sizes: [size + 2, size + 2],
    });
    expect(differ(long.subarray(0, size), long)).toEqual({ at: size, sizes: [size, size + 2] });
    expect(
      copyBytes(nodeFileSystem, { from: join(at.directory, 'b'), to: join(at.directory, 'c'), flags: 'w', sync: true }),
    ).toBe(size + 2);
    expect(findDifference(nodeFileSystem, join(at.directory, 'b'), join(at.directory, 'c'))).toBeUndefined();
  });

  it('are read from their beginning, as far as they go, and closed', () => {
    expect([
      String(readFirstBytes(nodeFileSystem, put('a', 'abc'), 2)),
      String(readFirstBytes(nodeFileSystem, put('a', 'abc'), 9)),
    ]).toEqual(['ab', 'abc']);
    let closed = 0;
    const disk = {
      ...nodeFileSystem,
      closeSync: (handle: number) => {
        closed++;
        nodeFileSystem.closeSync(handle);
      },
    };
    expect(() =>
      withOpenFile(disk, [put('a', ''), 'r'], () => {
        throw new Error('x');
      }),
    ).toThrow('x');
    expect(closed).toBe(1);
  });
});

it('a directory that cannot be synced is accepted where the file system says so', () => {
  const disk = (code: string) => ({
    ...nodeFileSystem,
    fsyncSync: () => {
      throw fault(code);
    },
  });
  for (const code of ['EINVAL', 'EBADF']) expect(() => syncDirectory(disk(code), at.directory)).not.toThrow();
  expect(() => syncDirectory(disk('EIO'), at.directory)).toThrow('EIO');
});

it('an archive is listed in the order of its places, with sizes and times', () => {
  for (const name of [
    '000000020000000000000001',
    first,
    '000000010000000000000003',
    '00000003.history',
    '00000002.history',
    '.x',
    'y.cfha-new',
    '.x.cfha-new',
  ])
    put(name, name);
  mkdirSync(join(at.directory, '.d.cfha-new'));
  utimesSync(join(at.directory, first), 5, 5);
  const { files, parts } = listArchive(at.directory);
  expect(files.map(({ name }) => name)).toEqual([
    '00000002.history',
    '00000003.history',
    first,
    '000000020000000000000001',
    '000000010000000000000003',
  ]);
  expect(files[2]).toMatchObject({ bytes: 24, at: 5000 });
  expect(parts.map(({ name }) => name)).toEqual(['.x.cfha-new']);
});

describe('the changes of an archive', () => {
  const server = {
    inRecovery: false,
    systemId,
    timeline: 1,
    segmentBytes: 1 << 20,
    restart: 0x900000n,
    standbys: [],
    slots: [],
    backups: 0,
    archiver: { waiting: 0, failing: undefined },
  } as const;
  const limits = { keepDays: 1, standbyDays: 1 };

  it('need the archive of the same system', () => {
    const other = { ...server, systemId: '8' };
    const why = `is the archive of system ${systemId}, but the server on this node has the system identifier 8`;
    expect(() => planPruning(at.directory, other, limits)).toThrow(why);
    expect(() => writeStandbyNote(at.directory, other)).toThrow(why);
  });

  it('are planned by the clock of the archive, which leaves no file there', () => {
    utimesSync(put(first, 'x'), 5, 5);
    const before = statSync(at.directory).ino;
    expect(planPruning(at.directory, server, limits)).toMatchObject({ remove: [{ name: first }], parts: [] });
    expect([listArchive(at.directory).parts, statSync(at.directory).ino]).toEqual([[], before]);
  });

  it('begin with unfinished files, and end with the own note', () => {
    writeStandbyNote(at.directory, server);
    expect(readStandbyNotes(at.directory)).toMatchObject([{ from: 0x900000n }]);
    put('.x.cfha-new', '');
    removeArchivedFiles(at.directory, [], ['.x.cfha-new', '.gone.cfha-new']);
    expect([readStandbyNotes(at.directory), listArchive(at.directory).parts]).toEqual([[], []]);
    mkdirSync(join(at.directory, 'd'));
    expect(() => removeArchivedFiles(at.directory, [], ['d'])).toThrow();
  });
});
