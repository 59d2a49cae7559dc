import { describe, expect, it } from '@jest/globals';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { listNonRecycledSegments, nameKeptFolder, parseRewindDryRun } from '../../../../sites/repair/rewind.ts';
import type { Facts } from '../../../../sites/rules/facts.ts';
import { findFailoverObstacle, findSwitchoverObstacle, planRejoin } from '../../../../sites/rules/role-change.ts';
import { segment } from '../../backup/wal/archive-of.ts';
import { allSay, aPrimary, aStandby, silent } from '../pretend-sites.ts';

const primaryThere = aStandby.other;
const away: Facts = {
  ...aPrimary,
  server: 'stopped',
  gate: 'closed',
  systemId: undefined,
  other: primaryThere,
  reports: allSay({ epoch: 2, holder: 'second', waitMs: 900 }),
};
const wish = { clone: false };

describe('rejoin', () => {
  it.each<[string, Partial<Facts>, Partial<typeof wish>, object]>([
    ['a former primary', {}, {}, { way: 'rewind' }],
    ['one that runs, closed', { server: 'primary' }, {}, { way: 'rewind' }],
    ['after a rewind that has not ended', { isRewindInterrupted: true }, {}, { way: 'clone' }],
    ['without data', { startsAs: 'nothing' }, {}, { way: 'clone' }],
    ['as an administrator wants it', { server: 'standby', streams: true }, { clone: true }, { way: 'clone' }],
    [
      'one whose WAL receiver idles on a former timeline',
      { server: 'standby', streams: true, timeline: 0 },
      {},
      { way: 'rewind' },
    ],
    ['one that streams', { server: 'standby', streams: true }, {}, { way: 'nothing' }],
    [
      'no primary to follow',
      { other: silent },
      {},
      { refused: expect.stringContaining('db2 does not answer (connect ETIMEDOUT)') },
    ],
    [
      'a standby there',
      { other: aPrimary.other },
      {},
      { refused: expect.stringContaining('db2 is a standby, so there is no primary to follow') },
    ],
    [
      'another system',
      { systemId: '8' },
      {},
      { refused: expect.stringContaining('this site has the system identifier 8, but db2 has 7') },
    ],
    [
      'an open primary',
      { server: 'primary', gate: 'open' },
      {},
      {
        refused:
          'this site is the primary, and accepts clients: to exchange the roles, run cfha switchover --to db2 on db2',
      },
    ],
  ])('%s', (_, facts, more, expected) =>
    expect(planRejoin({ ...away, ...facts }, { ...wish, ...more })).toEqual(expected),
  );
});

describe('switchover', () => {
  it('is for a standby that has nearly everything', () => expect(findSwitchoverObstacle(aStandby, 0n)).toBeUndefined());
  it.each<[Partial<Facts>, bigint | undefined, string]>([
    [{ server: 'primary' }, 0n, 'primary already'],
    [{ streams: false }, 0n, 'not a streaming standby'],
    [{ other: silent }, 0n, 'does not answer as the primary'],
    [{}, undefined, 'an unknown number of bytes behind'],
    [{}, 1n << 30n, 'bytes behind'],
    [{ reports: allSay(undefined) }, 0n, 'too few'],
  ])('%j', (facts, lag, because) => expect(findSwitchoverObstacle({ ...aStandby, ...facts }, lag)).toContain(because));
});

describe('failover, by an administrator', () => {
  const atFirst: Facts = {
    ...aStandby,
    site: 'first',
    other: silent,
    state: { ...aStandby.state, followed: 2 },
    reports: allSay({ epoch: 2, holder: 'second', waitMs: 2000 }),
  };
  const word: Parameters<typeof findFailoverObstacle>[1] = { received: 100n, acceptLoss: false };
  it('is for a standby that has followed the last primary', () =>
    expect(findFailoverObstacle(atFirst, word)).toBeUndefined());
  it('is all that decides without witnesses', () =>
    expect(findFailoverObstacle({ ...atFirst, reports: undefined, state: aStandby.state }, word)).toBeUndefined());
  it('of two standbys is for that of the later timeline, with a word about WAL beyond', () => {
    const later: Facts = { ...atFirst, timeline: 2, other: { ...aPrimary.other, position: 999n } as Facts['other'] };
    expect(findFailoverObstacle(later, word)).toContain('may have WAL that db1 lacks, on an older timeline');
    expect(findFailoverObstacle(later, { ...word, acceptLoss: true })).toBeUndefined();
    expect(findFailoverObstacle({ ...later, timeline: undefined }, word)).toContain('its database does not answer');
  });
  it('makes one of two standbys the primary', () =>
    expect(findFailoverObstacle({ ...atFirst, other: aPrimary.other }, word)).toBeUndefined());
  it.each<[Partial<Facts>, Partial<typeof word>, string]>([
    [{ server: 'primary', state: { ...aStandby.state, epoch: 3 } }, {}, 'db1 is the primary already'],
    [{ server: 'stopped' }, {}, 'does not run as a standby (stopped)'],
    [{ other: aStandby.other }, {}, 'db2 is the primary, and answers: run cfha switchover --to db1'],
    [{ other: aPrimary.other }, { received: 99n }, 'db2 has WAL that db1 lacks'],
    [{ other: aPrimary.other }, { received: undefined }, 'db2 has WAL that db1 lacks'],
    [
      { other: { ...aPrimary.other, timeline: 2 } as Facts['other'] },
      { received: 999n },
      'db2 is on a later timeline than db1',
    ],
    [
      {
        state: aStandby.state,
        reports: { ...allSay(undefined), own: { epoch: 2, holder: 'second', renewed: true, waitMs: 0 } },
      },
      {},
      'too few',
    ],
    [{ reports: allSay(undefined) }, { acceptLoss: true }, 'too few witnesses'],
    [{ state: aStandby.state }, {}, 'db1 may lack changes'],
  ])('is refused: %#', (facts, more, because) =>
    expect(findFailoverObstacle({ ...atFirst, ...facts }, { ...word, ...more })).toContain(because),
  );
  it('takes a loss that was named', () =>
    expect(findFailoverObstacle({ ...atFirst, state: aStandby.state }, { ...word, acceptLoss: true })).toBeUndefined());
});

it('pg_rewind says what it would do', () => {
  const said = (stderr: string, code = 0) => parseRewindDryRun({ code, stdout: '', stderr });
  expect(said('pg_rewind: servers diverged at WAL location 0/5000148 on timeline 1\npg_rewind: rewinding')).toEqual({
    at: 0x5000148n,
    timeline: 1,
    text: '0/5000148',
  });
  expect(said('pg_rewind: no rewind required')).toBe('not needed');
  expect(said('pg_rewind: error: target server needs to use either data checksums', 1)).toBeUndefined();
});

it('WAL is kept, and not what waits under a later name for WAL to come', () => {
  const folder = mkdtempSync(join(tmpdir(), 'cfha-wal-'));
  const put = (name: string, bytes: Buffer): void => writeFileSync(join(folder, name), bytes);
  put('000000010000000000000001', segment('a'));
  put('000000020000000000000001', segment('a')); // the copy that a promotion makes begins with the old timeline's page
  put('000000020000000000000002', segment('b', { address: 0x200000n }));
  put('000000020000000000000003', segment('a')); // recycled
  put('000000020000000000000004', Buffer.alloc(1 << 20)); // a new file
  put('00000002.history', Buffer.from('1\t0/1'));
  expect(listNonRecycledSegments(folder).toSorted()).toEqual([
    '000000010000000000000001',
    '000000020000000000000001',
    '000000020000000000000002',
  ]);
  rmSync(folder, { recursive: true });
});

it('a second copy of all WAL does not overwrite the first', () => {
  const folder = mkdtempSync(join(tmpdir(), 'cfha-wal-'));
  const data = join(folder, 'main');
  mkdirSync(nameKeptFolder(data, undefined));
  expect(nameKeptFolder(data, undefined)).toBe(`${data}.cfha-kept-all-2`);
  expect(nameKeptFolder(data, { at: 0x148n, timeline: 1, text: '0/148' })).toBe(`${data}.cfha-kept-1-0_148`);
  rmSync(folder, { recursive: true });
});
