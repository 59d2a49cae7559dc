import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { OperationalError } from '../../../../lib/host/processes/exec.ts';
import { selectLaterLsn, formatLsnDigits, parseLsn } from '../../../../lib/postgres/wal/lsn.ts';
import { parsePidFile } from '../../../../lib/postgres/server/pidfile.ts';
import { readServerStatus } from '../../../../lib/postgres/server/queries.ts';

const whole = '4711\n/var/lib/pgsql/data\n1790000000\n5432\n/var/run/postgresql\n*\n  1056777         4\nready   \n';

describe('postmaster.pid', () => {
  it('is read line by line', () => {
    expect(parsePidFile(whole)).toEqual({
      pid: 4711,
      listenAddress: '*',
      dataDirectory: '/var/lib/pgsql/data',
      startedAt: 1790000000,
      port: 5432,
      socketDirectory: '/var/run/postgresql',
      status: 'ready',
    });
  });

  it('truncated anywhere, has no other pid and no other directory', () => {
    for (let n = 0; n < whole.length; n++) {
      const read = parsePidFile(whole.slice(0, n));
      if (n > '4711\n'.length && read !== undefined) expect(read.pid).toBe(4711);
      if (read !== undefined) expect('/var/lib/pgsql/data'.startsWith(read.dataDirectory)).toBe(true);
    }
  });

  it('of a standalone backend, of pid 1 or of garbage, names no postmaster', async () => {
    expect(parsePidFile(whole.replace('4711', '-4711'))).toBeUndefined();
    expect(parsePidFile(whole.replace('4711', '1'))).toBeUndefined();
    await fc.assert(
      fc.property(fc.string(), (text) => parsePidFile(text) === undefined || /^\s*\d+\s*\n\s*\//.test(text)),
    );
  });
});

describe('a position in the WAL', () => {
  it('becomes 16 digits that can be compared as text', async () => {
    expect(formatLsnDigits(parseLsn('16/B374D848') ?? 0n)).toBe('00000016B374D848');
    const lsn = fc.bigInt({ min: 0n, max: 0xffffffffffffffffn });
    await fc.assert(fc.property(lsn, lsn, (a, b) => a < b === formatLsnDigits(a) < formatLsnDigits(b)));
  });

  it('is not guessed from other text', () => {
    for (const text of ['', '/', '16', '16/', '16/XYZ', '123456789/0', '16/B374D848 '])
      expect(parseLsn(text)).toBeUndefined();
  });

  it('is the later one of two, each of which may be undefined', () => {
    expect([
      selectLaterLsn(1n, 2n),
      selectLaterLsn(undefined, 2n),
      selectLaterLsn(3n, undefined),
      selectLaterLsn(undefined, undefined),
    ]).toEqual([2n, 2n, 3n, undefined]);
  });
});

describe("the server's row", () => {
  const row = {
    in_recovery: false,
    sync_names: '',
    received: null,
    replayed: null,
    written: '0/3000060',
    wal_receiver: false,
    senders: '[["db2","STREAMING","ASYNC","0/3000000"],["db3",null,null]]',
    slots: '["ha_db2"]',
    lost_slots: '[]',
    stray_slots: '["app"]',
    timeline: 3,
    system_identifier: '7000000000000000001',
    checkpointer_idle: true,
  };

  it('is read into an answer; what a role may not see is undefined', () => {
    expect(readServerStatus(row)).toMatchObject({
      inRecovery: false,
      written: 0x3000060n,
      senders: [
        { applicationName: 'db2', state: 'STREAMING', syncState: 'ASYNC', flushed: 0x3000000n },
        { applicationName: 'db3', state: undefined, syncState: undefined, flushed: undefined },
      ],
      physicalSlots: ['ha_db2'],
      lostSlots: [],
      strayLogicalSlots: ['app'],
      timeline: 3,
      systemIdentifier: '7000000000000000001',
      checkpointerIdle: true,
    });
  });

  it('that lacks a column or has another type in it is refused by the name of the column', () => {
    for (const column of [
      'in_recovery',
      'sync_names',
      'wal_receiver',
      'senders',
      'slots',
      'system_identifier',
      'checkpointer_idle',
    ] as const) {
      expect(() => readServerStatus({ ...row, [column]: 7 })).toThrow(column);
      expect(() => readServerStatus({ ...row, [column]: undefined })).toThrow(OperationalError);
    }
    expect(() => readServerStatus(undefined)).toThrow(OperationalError);
  });

  it('of garbage is refused, never half read', async () => {
    const value = fc.oneof(fc.string(), fc.boolean(), fc.integer(), fc.constant(null));
    const garbage = fc.record(Object.fromEntries(Object.keys(row).map((key) => [key, value])));
    await fc.assert(
      fc.property(garbage, (candidate) => {
        try {
          return typeof readServerStatus(candidate).inRecovery === 'boolean';
        } catch (error) {
          return error instanceof OperationalError;
        }
      }),
    );
  });
});
