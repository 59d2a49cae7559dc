// The suite `data` reads real WAL. These pages have what a server writes only in a crash.
import { expect, it } from '@jest/globals';
import { createBackwardReader } from '../../../backup/table/search/wal-records.ts';

const pageBytes = 8192;
const start = (page: number): number => page * pageBytes + 24;

/** A page with the rest of an earlier record, and with the start of one record. */
function aPage(n: number, { rest = 0, length = 32, previous = start(n - 1) } = {}): Buffer {
  const page = Buffer.alloc(pageBytes);
  page.writeUInt16LE(rest > 0 ? 1 : 0, 2);
  page.writeBigUInt64LE(BigInt(n * pageBytes), 8);
  page.writeUInt32LE(rest, 16);
  page.writeUInt32LE(length, 24 + rest);
  page.writeBigUInt64LE(BigInt(previous), 32 + rest);
  return page;
}

/** Each page is a segment. The first has the number 1. */
function listLengths(pages: readonly Buffer[], end = start(9)): readonly number[] {
  const read = createBackwardReader(BigInt(end));
  const records = [...pages.entries()].reverse().flatMap(([n, page]) => [...read(page, BigInt((n + 1) * pageBytes))]);
  return records.map(({ bytes }) => bytes.length);
}

it('joins a record that ends in the next segment', () => {
  expect(listLengths([aPage(1, { length: pageBytes }), aPage(2, { rest: 24 })])).toEqual([32, pageBytes]);
});

it('passes over a record whose end was lost in a crash', () => {
  expect(listLengths([aPage(1), aPage(2, { length: pageBytes }), aPage(3, { previous: start(1) })])).toEqual([32, 32]);
});

it('reads neither a recycled page nor a record after the end', () => {
  expect(listLengths([aPage(1), aPage(1)])).toEqual([32]);
  expect(listLengths([aPage(1), aPage(2)], start(2))).toEqual([32]);
});

it('refuses a hole, which could hide the last DROP', () => {
  expect(() => listLengths([aPage(1), Buffer.alloc(pageBytes), aPage(3)])).toThrow('damaged at LSN 0/4018');
});
