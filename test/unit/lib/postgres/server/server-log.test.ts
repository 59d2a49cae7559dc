import { appendFileSync, mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { markLog, readLogOfLastRun, readLogSince } from '../../../../../lib/postgres/server/server-log.ts';

let data: string;
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'serverlog-'));
  mkdirSync(join(data, 'log'));
});
afterEach(() => rmSync(data, { recursive: true }));

const place = () => ({ logfile: '/dev/null', data });
const append = (file: string, text: string) => appendFileSync(join(data, file), text);
const start = 'LOG:  starting PostgreSQL 15.8 (Debian 15.8-1) on x86_64-pc-linux-gnu, compiled by gcc 12.2.0, 64-bit\n';

test('only the lines after a mark are read, also from a new file', () => {
  append('log/Mon.log', 'old\n');
  const mark = markLog(place());
  expect(readLogSince(mark, place())).toEqual([]);
  append('log/Mon.log', 'new\n');
  append('log/Tue.log', 'newer\n');
  expect(readLogSince(mark, place())).toEqual(['new', 'newer']);
});

test('a file that was truncated after the mark is read from its start', () => {
  append('log/Mon.log', 'a long old line\n');
  const mark = markLog(place());
  writeFileSync(join(data, 'log/Mon.log'), 'new\n');
  expect(readLogSince(mark, place())).toEqual(['new']);
});

test('without a mark, the lines since the last start are read', () => {
  append('log/Mon.log', `${start}old\n${start}new\n`);
  expect(readLogOfLastRun(place())).toEqual(['new']);
});

test('a log that is older than the last start of a standby is not read', () => {
  append('log/Mon.log', `${start}old\n`);
  utimesSync(join(data, 'log/Mon.log'), 1000, 1000);
  append('standby.signal', '');
  expect(readLogOfLastRun(place())).toEqual([]);
});

test('a log outside its usual directory is found', () => {
  append('elsewhere.log', 'line\n');
  append('current_logfiles', `stderr ${data}/elsewhere.log\ncsvlog ${data}/elsewhere.csv\n`);
  expect(readLogOfLastRun(place())).toEqual(['line']);
});

test('nothing is read without a log', () => {
  expect(readLogOfLastRun({ logfile: '/nowhere', data: '/nowhere' })).toEqual([]);
});
