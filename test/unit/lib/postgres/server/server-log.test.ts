import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { readLastErrors, readTablespaceDirectories } from '../../../../../lib/postgres/server/server-log.ts';

let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'serverlog-'))));
afterEach(() => rmSync(folder, { recursive: true }));

function found(text: string): readonly string[] {
  const log = join(folder, 'log');
  writeFileSync(log, text);
  return readTablespaceDirectories(log, join(folder, 'data'));
}

test.each([
  ['English', 'FATAL:  directory "/srv/ts" does not exist\nCONTEXT:  WAL redo at 0/3000148 for Tablespace/CREATE: 16384 "/srv/ts"\n'],
  ['German', 'FATAL:  Verzeichnis »/srv/ts« existiert nicht\nZUSAMMENHANG:  WAL-Redo bei 0/3000148 für Tablespace/CREATE: 16384 "/srv/ts"\n'],
])('the directory that a tablespace is to be in is read from a log in %s', (_, text) => {
  expect(found(`LOG:  something\n${text}LOG:  database system is shut down\n`)).toEqual(['/srv/ts']);
}); // prettier-ignore

test.each([
  ['another record', 'CONTEXT:  WAL redo at 0/1 for Tablespace/DROP: 16384\n'],
  ['a place that is no path', 'CONTEXT:  WAL redo at 0/1 for Tablespace/CREATE: 16384 ""\n'],
  ['an empty log', ''],
])('none is read from %s', (_, text) => expect(found(text)).toEqual([]));

test('none is read without a log', () => expect(readTablespaceDirectories('/nowhere', '/nowhere')).toEqual([]));

test('the last errors of a server start with the error, not with the time', () => {
  const log = join(folder, 'log');
  writeFileSync(log, '2026-12-01 06:00:48 GMT [9282] FATAL:  could not access file "x"\n2026-12-01 LOG:  shut down\n');
  expect(readLastErrors(log, join(folder, 'data'))).toBe('FATAL:  could not access file "x"');
});

test('the last errors are found in a log outside the data directory', () => {
  const log = join(folder, 'elsewhere.log');
  writeFileSync(log, 'FATAL:  could not load pg_hba.conf\n');
  writeFileSync(join(folder, 'current_logfiles'), `stderr ${log}\ncsvlog ${log}.csv\n`);
  expect(readLastErrors('/dev/null', folder)).toBe('FATAL:  could not load pg_hba.conf');
});
