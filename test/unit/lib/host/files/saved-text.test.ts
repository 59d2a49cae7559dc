import { mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import { readSavedText } from '../../../../../lib/host/files/disk.ts';
import { readExactFile } from '../../../../../lib/host/files/transfer.ts';
import { readJobSettings } from '../../../../../lib/jobs/settings.ts';
import { parseSysconfig } from '../../../../../sites/config/import-sysconfig.ts';
import { nodeFileSystem } from '../../../../../backup/wal/disk.ts';
import { parseWalSettings, readWalSettings } from '../../../../../backup/wal/settings.ts';

const folder = mkdtempSync(join(tmpdir(), 'cfha-saved-'));
afterAll(() => rmSync(folder, { recursive: true }));

function save(content: string | Buffer): string {
  const file = join(folder, 'file');
  writeFileSync(file, content);
  return file;
}

const editors: Readonly<Record<string, (text: string) => string | Buffer>> = {
  'a byte order mark': (text) => `\uFEFF${text}`,
  CRLF: (text) => text.replaceAll('\n', '\r\n'),
  CR: (text) => text.replaceAll('\n', '\r'),
  'UTF-16': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  'big-endian UTF-16': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
  'Latin-1': (text) => Buffer.from(text, 'latin1'),
};

it('UTF-16 is not guessed without its mark, and a file that is cut within a character is refused', () => {
  expect(readExactFile(save(Buffer.from('a: 1', 'utf16le')))).toEqual({
    problem: expect.stringContaining('byte order mark'),
  });
  expect(readExactFile(save(Buffer.from('\uFEFFa: 1', 'utf16le').subarray(0, -1)))).toEqual({
    problem: expect.stringContaining('line 1'),
  });
});

describe.each(Object.entries(editors))('saved with %s', (_, encode) => {
  const reread = (text: string): string => readSavedText(save(encode(text))) ?? '';

  it('wal.conf is read', () => {
    const text = reread('# Zürich\ndirectory = "/wal" # NFS\nkeepDays = 9\n');
    expect(parseWalSettings(text)).toMatchObject({ directory: '/wal', keepDays: 9 });
  });

  it('jobs.json is read', () => {
    const settings = { data: '/data', programs: '/bin', standbys: 1 };
    expect(readJobSettings(save(encode(JSON.stringify(settings, null, '\t'))))).toEqual(settings);
  });

  it('a sysconfig file is read', () => {
    expect(parseSysconfig(reread('PRIMARY_HOST=a\n# Zürich\n')).values).toEqual({ PRIMARY_HOST: 'a' });
  });
});

describe('a refusal names', () => {
  it('the line of a letter in an unknown encoding', () => {
    expect(readExactFile(save(Buffer.from('a\nü', 'latin1')))).toEqual({ problem: 'is not UTF-8 text (line 2)' });
  });

  it('an invisible character in wal.conf', () => {
    expect(() => parseWalSettings('directory = /wal\u200B')).toThrow('line 1: "directory = /wal<U+200B>"');
  });

  it.each([
    ['a directory', () => folder, /is not a regular file|EISDIR/],
    ['an endless device', () => '/dev/zero', /is not a regular file|is larger than 1 MB/],
    ['too long a text', () => save(' '.repeat(2 ** 20 + 1)), /is larger than 1 MB/],
  ])('%s in place of jobs.json or wal.conf', (_, create, cause) => {
    const file = create();
    expect(() => readJobSettings(file)).toThrow(cause);
    expect(() => readWalSettings({ ...nodeFileSystem, openSync: () => openSync(file, 'r') })).toThrow(cause);
  });

  it('the line of a missing comma in jobs.json', () => {
    expect(() => readJobSettings(save('{\n  "data": "/a" "standbys": 1\n}'))).toThrow('line 2');
  });
});
