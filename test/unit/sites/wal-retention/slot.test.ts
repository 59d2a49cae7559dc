import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { OperationalError } from '../../../../lib/host/processes/exec.ts';
import {
  decideSlotStep,
  createRetentionLogLine,
  summarizeRetention,
  buildRetentionSql,
  formatRetention,
  parseRetainedWal,
  formatSlotSql,
  type RetainedWal,
} from '../../../../sites/wal-retention/policy.ts';
import { selectFirstRow } from '../../../../sites/wal-retention/slot.ts';

const MB = 1_048_576n;
const aPrimary: RetainedWal = {
  limit: 4096n * MB,
  most: 1024n * MB,
  slot: { from: 10n * MB, lost: false, foreign: false },
  redo: 30n * MB,
  checkpoint: 31n * MB,
  end: 50n * MB,
  inRecovery: false,
  flushed: 49n * MB,
};
const aStandby: RetainedWal = { ...aPrimary, inRecovery: true, flushed: undefined };
const lost = { from: undefined, lost: true, foreign: false };

describe('the slot for the other site', () => {
  it.each<[string, RetainedWal, ReturnType<typeof decideSlotStep>]>([
    ['is made', { ...aPrimary, slot: undefined }, { do: 'make slot' }],
    ['is made on a standby too', { ...aStandby, slot: undefined }, { do: 'make slot' }],
    ['is not made without a limit', { ...aPrimary, limit: undefined, slot: undefined }, undefined],
    ['is dropped when the limit is taken away', { ...aPrimary, limit: undefined }, { do: 'drop slot' }],
    ['moves to the last checkpoint', aPrimary, { do: 'move slot', to: 30n * MB }],
    ['stays with a standby that lags', { ...aPrimary, flushed: 20n * MB }, undefined],
    // The walsender of a site that is gone is there for another minute, and a checkpoint ends meanwhile.
    ['stays when the other site lacks the record of the checkpoint', { ...aPrimary, flushed: 31n * MB }, undefined],
    ['of another kind is left alone', { ...aPrimary, slot: { ...lost, foreign: true } }, undefined],
    [
      'of another kind is left alone, without a limit too',
      { ...aPrimary, limit: undefined, slot: { ...lost, foreign: true } },
      undefined,
    ],
    ['moves to the last restartpoint on a standby', aStandby, { do: 'move slot', to: 30n * MB }],
    ['stays while the other site is away', { ...aPrimary, flushed: undefined }, undefined],
    ['stays where it is needed', { ...aPrimary, slot: { from: 30n * MB, lost: false, foreign: false } }, undefined],
    ['does not move back', { ...aPrimary, slot: { from: 40n * MB, lost: false, foreign: false } }, undefined],
    ['that keeps nothing stays while the other is away', { ...aPrimary, slot: lost, flushed: undefined }, undefined],
    ['that retains no WAL is made again when the other site is back', { ...aPrimary, slot: lost }, { do: 'drop slot' }],
  ])('%s', (_, kept, step) => expect(decideSlotStep(kept)).toEqual(step));

  it('never gives up WAL that a rewind would begin with', async () => {
    const lsn = fc.bigInt(1n, 1000n);
    const any = fc.record({ from: lsn, redo: lsn, after: lsn, flushed: fc.option(lsn, { nil: undefined }), end: lsn });
    await fc.assert(
      fc.property(any, fc.boolean(), ({ from, after, ...rest }, inRecovery) => {
        const checkpoint = rest.redo + after;
        const step = decideSlotStep({
          limit: MB,
          most: MB,
          inRecovery,
          checkpoint,
          slot: { from, lost: false, foreign: false },
          ...rest,
        });
        if (step === undefined) return true;
        const bothHaveTheRecord = inRecovery || (rest.flushed !== undefined && rest.flushed > checkpoint);
        return step.do === 'move slot' && bothHaveTheRecord && step.to === rest.redo && step.to > from;
      }),
    );
  });
});

describe('what is said of it', () => {
  it('in the log', () => {
    expect(createRetentionLogLine({ ...aPrimary, limit: undefined }, undefined)?.[1]).toContain('has no limit');
    expect(createRetentionLogLine({ ...aPrimary, slot: lost }, undefined)?.[1]).toContain('the retained WAL is lost');
    expect(createRetentionLogLine({ ...aPrimary, most: 5000n * MB }, undefined)?.[1]).toContain(
      'less than max_wal_size',
    );
    expect(createRetentionLogLine({ ...aPrimary, slot: undefined }, { do: 'make slot' })?.[0]).toBe('INFO');
    expect(createRetentionLogLine(aPrimary, { do: 'move slot', to: 30n * MB })).toBeUndefined();
  });
  it.each([
    [aPrimary, '40 MB of WAL for the other site, from 0/A00000; at most 4 GB'],
    [
      { ...aPrimary, limit: 512n * MB },
      '40 MB of WAL for the other site, from 0/A00000; at most 512 MB, less than max_wal_size: the retained WAL may be lost between two checkpoints. Set max_slot_wal_keep_size higher',
    ],
    [
      { ...aPrimary, slot: undefined },
      'no WAL is retained for the other site yet. If this lasts, see journalctl -u cfha-global-watch',
    ],
    [
      { ...aPrimary, slot: lost },
      'WAL for the other site: the retained WAL is lost: it exceeded the 4 GB of max_slot_wal_keep_size (or idle_replication_slot_timeout of PostgreSQL 18 has invalidated the slot)',
    ],
    [
      { ...aPrimary, limit: undefined },
      'WAL for the other site: none is retained: max_slot_wal_keep_size has no limit, and the disk could fill. Set a limit',
    ],
  ])('in the status %#', (kept, text) => expect(formatRetention(summarizeRetention(kept))).toBe(text));
});

describe('the question', () => {
  const row = {
    limit_mb: '4096',
    most_mb: '1024',
    in_recovery: false,
    redo: '0/1E00000',
    checkpoint: '0/1F00000',
    is_foreign: false,
    wal_end: '0/3200000',
    flushed: '0/3100000',
    slot_name: 'cfha_global',
    kept_from: '0/A00000',
    wal_status: 'reserved',
  };
  it('is read', () => expect(parseRetainedWal(row)).toEqual(aPrimary));
  it('knows none, and no limit', () => {
    const none = { slot_name: null, kept_from: null, wal_status: null, limit_mb: '-1', flushed: null };
    expect(parseRetainedWal({ ...row, ...none })).toEqual({
      ...aPrimary,
      limit: undefined,
      flushed: undefined,
      slot: undefined,
    });
    expect(parseRetainedWal({ ...row, kept_from: null, wal_status: 'lost' }).slot).toEqual(lost);
  });
  it.each(['limit_mb', 'most_mb', 'in_recovery', 'redo', 'checkpoint', 'wal_end', 'flushed', 'kept_from'])(
    'names what is garbage: %s',
    (name) => {
      for (const value of ['garbage', '0/', 7, {}, 'x'.repeat(1_000_000)])
        expect(() => parseRetainedWal({ ...row, [name]: value })).toThrow(`for ${name}`);
    },
  );
  it('never takes a torn row for an answer', () => {
    for (const name of ['limit_mb', 'most_mb', 'in_recovery', 'redo', 'checkpoint', 'wal_end'])
      expect(() => parseRetainedWal({ ...row, [name]: undefined })).toThrow(OperationalError);
    expect(() => parseRetainedWal(undefined)).toThrow(OperationalError);
  });
  it('quotes the names of the other site', () =>
    expect(buildRetentionSql(["o'brien", 'db3'])).toContain("in ('o''brien', 'db3')"));
  it('creates a slot that retains WAL at once, and drops it', () => {
    expect(formatSlotSql({ do: 'make slot' })).toBe("select pg_create_physical_replication_slot('cfha_global', true)");
    expect(formatSlotSql({ do: 'drop slot' })).toBe("select pg_drop_replication_slot('cfha_global')");
  });
  it('has a first row, none while the server does not run, and otherwise fails', () => {
    expect([selectFirstRow({ rows: [row, {}] }), selectFirstRow({ rows: [] })]).toEqual([row, {}]);
    for (const kind of ['starting', 'absent'] as const)
      expect(selectFirstRow({ failure: { kind, message: '' } })).toBeUndefined();
    expect(() => selectFirstRow({ failure: { kind: 'failed', message: 'denied' } })).toThrow('denied');
    expect(() => selectFirstRow(undefined)).toThrow('no answer');
  });
  it('moves to a position', () => {
    const to = 30n * MB;
    expect(formatSlotSql({ do: 'move slot', to })).toBe(
      "select pg_replication_slot_advance('cfha_global', '0/1E00000')",
    );
  });
});
