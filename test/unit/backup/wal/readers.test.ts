import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { parseWalHeader } from '../../../../lib/postgres/wal/wal-header.ts';
import { parseWalName, calculateSegmentNumber } from '../../../../lib/postgres/wal/wal-names.ts';
import { listArchive } from '../../../../backup/wal/archive-contents/listing.ts';
import { parseWalFileCommand } from '../../../../backup/wal/command-line.ts';
import { parseServerWalState } from '../../../../backup/wal/required-wal.ts';
import {
  readStandbyNotes,
  removeNoteFile,
  writeNoteFile,
} from '../../../../backup/wal/archive-contents/standby-notes.ts';
import { defaultSettings, parseWalSettings } from '../../../../backup/wal/settings.ts';
import { initArchive, removeArchivedFiles } from '../../../../backup/wal/archive-changes.ts';
import { first, place, remove, segment, systemId, type Place } from './archive-of.ts';

let at: Place;
beforeEach(() => void (at = place()));
afterEach(() => remove(at));

describe('the command line', () => {
  it.each([
    [['wal', 'archive', 'pg_wal/X', 'X'], { action: 'archive', arguments: ['pg_wal/X', 'X'], directory: undefined }],
    [['wal', 'restore', 'X', 'p', '--directory', '/a'], { action: 'restore', arguments: ['X', 'p'], directory: '/a' }],
    [['wal', 'archive', '--directory=/a', 'p', 'X'], { action: 'archive', arguments: ['p', 'X'], directory: '/a' }],
  ])('%j is PostgreSQL’s', (argv, call) => expect(parseWalFileCommand(argv)).toEqual(call));

  it.each([
    [['wal', 'archive', 'one']],
    [['wal', 'archive', 'a', 'b', 'c']],
    [['wal', 'archive', 'a', 'b', '--help']],
    [['wal', 'archive', 'a', 'b', '--directory']],
    [['wal', 'prune']],
    [['status']],
    [[]],
  ])('%j is cfha’s to explain', (argv) => expect(parseWalFileCommand(argv)).toBeUndefined());
});

describe('wal.conf', () => {
  it('has defaults', () => {
    expect(parseWalSettings('')).toEqual(defaultSettings);
    expect(parseWalSettings('# a comment\n\ndirectory = /srv/wal # here\nkeepDays=14\n')).toMatchObject({
      directory: '/srv/wal',
      keepDays: 14,
    });
  });

  it.each([
    'keepdays = 3',
    'keepDays = 0',
    'keepDays = 1.5',
    'directory = wal',
    'nonsense',
    '__proto__ = 1',
    'user = a b',
  ])('"%s" is refused with its line', (line) =>
    expect(() => parseWalSettings(`user = postgres\n${line}\n`)).toThrow(/line 2/),
  );
});

describe('names and headers', () => {
  it('are read, or are none', () => {
    expect(parseWalName('00000002.history')).toEqual({ kind: 'history', timeline: 2 });
    expect(parseWalName(`${first}.00000028.backup`)).toMatchObject({ kind: 'backup', timeline: 1 });
    for (const name of ['', 'x', '00000000.history', `${first}.partial.partial`, `${first}.backup`, `${first}\n`])
      expect(parseWalName(name)).toBeUndefined();
    expect(calculateSegmentNumber('0000000100000000', 1 << 24)).toBe(256n);
  });

  it('garbage has no header, and never throws', async () => {
    expect(parseWalHeader(segment('a'))).toMatchObject({
      systemId,
      segmentBytes: 1 << 20,
      address: 0x100000n,
      timeline: 1,
    });
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => void parseWalHeader(Buffer.from(bytes))));
  });
});

const row = {
  in_recovery: false,
  system_id: '7',
  timeline: 1,
  segment_bytes: 1 << 24,
  restart: '0/3000028',
  backups: 0,
  standbys: '[["db2", "0/4000000"], ["db3", null]]',
  slots: '[]',
  waiting: 2,
  failing: null,
};

it('the server’s answer is read, and what cannot be read is never nothing', () => {
  expect(parseServerWalState(row).standbys).toEqual([
    { who: 'db2', from: 0x4000000n },
    { who: 'db3', from: undefined },
  ]);
  for (const broken of [
    { standbys: '[["db2", "somewhere"]]' },
    { slots: '[[1, "0/1"]]' },
    { slots: '[7]' },
    { restart: '' },
    { timeline: null },
  ])
    expect(() => parseServerWalState({ ...row, ...broken })).toThrow(/the server returned/);
  expect(() => parseServerWalState(undefined)).toThrow('no row');
});

it('a standby’s note is read again; a damaged one is no note; the primary removes its own', () => {
  const note = { node: 'db2', from: 0x5000028n, at: Date.parse('2026-11-25T12:00:00Z') };
  writeNoteFile(at.directory, note);
  writeFileSync(join(at.directory, 'cfha-standby.db3.json'), '{"from": "0/1"');
  expect(readStandbyNotes(at.directory)).toEqual([note]);
  removeNoteFile(at.directory, 'db2');
  removeNoteFile(at.directory, 'db2');
  expect(readStandbyNotes(at.directory)).toEqual([]);
});

it('an archive is listed by place; what is not ours is not listed, and not removed', () => {
  const names = [
    '00000002.history',
    `${first}.partial`,
    '000000020000000000000003',
    `.${first}.db1.7.cfha-new`,
    'lost+found',
    'README',
  ];
  names.forEach((name) => writeFileSync(join(at.directory, name), 'x'));
  mkdirSync(join(at.directory, '000000010000000000000002'));
  const { files, parts } = listArchive(at.directory);
  expect(files.map(({ name }) => name)).toEqual(['00000002.history', `${first}.partial`, '000000020000000000000003']);
  expect(parts).toHaveLength(1);
  removeArchivedFiles(at.directory, [...files, ...files], [parts[0]?.name ?? '']);
  expect(readdirSync(at.directory).sort()).toEqual([
    '000000010000000000000002',
    'README',
    'cfha-archive.json',
    'lost+found',
  ]);
});

describe('cfha wal init', () => {
  const control = (folder: string, id: bigint) => {
    mkdirSync(join(at.data, folder, 'global'), { recursive: true });
    const bytes = Buffer.alloc(8192);
    bytes.writeBigUInt64LE(id);
    writeFileSync(join(at.data, folder, 'global/pg_control'), bytes);
    return join(at.data, folder);
  };

  it('marks a directory once, and finds its mark again', () => {
    const directory = join(at.root, 'new/archive');
    const { mark, made } = initArchive(directory, control('one', 7n));
    expect([mark.systemId, made]).toEqual(['7', true]);
    expect(initArchive(directory, join(at.data, 'one'))).toEqual({ mark, made: false });
  });

  it('does not replace a damaged mark, which may be another system’s', () => {
    const mark = join(at.directory, 'cfha-archive.json');
    writeFileSync(mark, '{}');
    expect(() => initArchive(at.directory, control('one', 7n))).toThrow('is damaged');
    expect(readFileSync(mark, 'utf8')).toBe('{}');
  });

  it('refuses another system’s archive, and data without a control file', () => {
    expect(() => initArchive(at.directory, control('other', 8n))).toThrow(/is the archive of system 73/);
    expect(() => initArchive(join(at.root, 'x'), control('empty', 0n))).toThrow('is not a control file');
    expect(() => initArchive(join(at.root, 'x'), '/nowhere')).toThrow(/ENOENT/);
    writeFileSync(join(control('short', 7n), 'global/pg_control'), 'half');
    expect(() => initArchive(join(at.root, 'x'), join(at.data, 'short'))).toThrow('is not a control file');
  });
});
