// The loss of a failover: its limit in asynchronous mode, and the log line at every promotion.
import { describe, expect, it } from '@jest/globals';
import { runAction } from '../../../../../agent/loop.ts';
import { readAcceptedLoss, describePossibleLoss, findExcessiveLag } from '../../../../../agent/rules/election/lag.ts';
import { formatReasonText } from '../../../../../agent/reasons.ts';
import type { AttributeKey } from '../../../../../meta/attributes.ts';
import {
  aCall,
  aNode,
  anAnswer,
  aPrimary,
  aSnapshot,
  aSnapshotOfEachState,
  PretendRegion,
  history,
} from '../../pretend-region.ts';

const limited = { maximum_lag_on_failover: '4096' };
type Values = Partial<Record<AttributeKey, string>>;

/** db1 has received up to 3000000; its primary is fenced. */
function standby(own: Values, other: Values = {}): PretendRegion {
  const gone = aNode('db2', other, { online: false, inMembership: false, expected: 'down' });
  const region = new PretendRegion(
    aSnapshot({
      ...aSnapshotOfEachState.standby,
      session: { answer: anAnswer({ walReceiver: false }) },
      cluster: { nodes: { db1: aNode('db1', own), db2: gone }, quorate: true, fencing: true },
    }),
  );
  region.answering = [];
  return region;
}

describe('maximum_lag_on_failover', () => {
  it('has the primary record with its standbys where its WAL ends; without it nothing is written', async () => {
    const primary = { ...aSnapshotOfEachState.primary, session: { answer: aPrimary({ written: 0x3001000n }) } };
    const region = new PretendRegion(primary);
    await runAction('monitor', aCall(limited), region);
    expect(region.story).toContain('set primaryLsn of db2 to 0000000003001000');
    const unlimited = new PretendRegion(primary);
    await runAction('monitor', aCall(), unlimited);
    expect(unlimited.story.join()).not.toContain('primaryLsn');
  });

  const within = '0000000003001000';
  const beyond = '0000000003001001';

  it.each(['monitor', 'promote'] as const)(
    'keeps a standby that is further behind from being promoted: %s',
    async (action) => {
      const region = standby({ dataStatus: 'STREAMING|ASYNC', primaryLsn: beyond });
      const end = await runAction(action, aCall({ ...limited, election: 'published' }), region);
      expect(end.because).toEqual({ code: 'TOO_FAR_BEHIND', bytes: 4097, limit: 4096 });
      expect(region.story.join()).not.toMatch(/1000$|promote server/);
    },
  );

  it.each([
    ['at the limit', { primaryLsn: within }],
    ['where nothing is recorded', {}],
    ['with consent for that number of bytes', { primaryLsn: beyond, acceptLoss: '4097' }],
    ['with a word for all', { primaryLsn: beyond, acceptLoss: 'all' }],
  ])('lets it be promoted %s', async (_, own) => {
    const region = standby({ dataStatus: 'STREAMING|ASYNC', ...own });
    expect((await runAction('promote', aCall(limited), region)).exit).toBe('success');
    expect(region.story).toContain('promote server');
  });

  it('takes no word for fewer bytes', async () => {
    const region = standby({ dataStatus: 'STREAMING|ASYNC', primaryLsn: beyond, acceptLoss: '4096' });
    expect((await runAction('promote', aCall(limited), region)).because?.code).toBe('TOO_FAR_BEHIND');
  });
});

describe('what a promotion may lose is said', () => {
  const said = async (parameters: Record<string, string>, own: Values, other: Values = {}): Promise<string> => {
    const region = standby({ dataStatus: 'STREAMING|ASYNC', ...own }, other);
    await runAction('promote', aCall(parameters), region);
    return region.reasons
      .filter(({ code }) => code === 'PROMOTING')
      .map(formatReasonText)
      .join('\n');
  };
  const sync = { rep_mode: 'sync' };
  const current = { dataStatus: 'STREAMING|SYNC' };
  const cases: readonly (readonly [string, Parameters<typeof said>, string])[] = [
    [
      'in bytes',
      [limited, { primaryLsn: '0000000003000100' }],
      '256 bytes behind the last recorded position of the former primary',
    ],
    ['as unknown', [{}, {}], 'the position of the former primary is not recorded'],
    ['as nothing, in synchronous mode', [sync, current], 'with every commit that was acknowledged'],
    ['as unknown, with a word for it', [sync, { ...current, acceptLoss: 'all' }], 'is not recorded'],
    [
      'as nothing, after a clean shutdown',
      [{}, {}, { handover: '0000000002FFFF00', timeline: history }],
      'with everything that its primary',
    ],
  ];
  it.each(cases)('%s', async (_, given, text) => expect(await said(...given)).toContain(text));
});

describe('the loss that an administrator accepts', () => {
  it.each([
    ['all', Infinity],
    ['4096', 4096],
    ['0', 0],
    ['some', -1],
    [undefined, -1],
  ])('%s is a loss of %d bytes', (acceptLoss, bytes) =>
    expect(readAcceptedLoss(standby(acceptLoss === undefined ? {} : { acceptLoss }).now, aCall(limited))).toBe(bytes),
  );
});

describe('the lag of a standby', () => {
  const lag = (own: Values, parameters: Record<string, string>, answer = anAnswer()) =>
    findExcessiveLag(answer, standby(own).now, aCall(parameters));
  const far = { primaryLsn: '0000000003000002' };

  it('forbids a promotion beyond the limit', () =>
    expect(lag(far, { maximum_lag_on_failover: '1' })).toEqual({ code: 'TOO_FAR_BEHIND', bytes: 2, limit: 1 }));

  it.each<[string, Parameters<typeof lag>]>([
    ['without a limit', [far, {}]],
    ['in sync mode', [far, { rep_mode: 'sync', maximum_lag_on_failover: '1' }]],
    ['at the limit', [far, { maximum_lag_on_failover: '2' }]],
    ['with a record that is no position', [{ primaryLsn: 'far' }, limited]],
    ['without a position of its own', [far, limited, anAnswer({ received: undefined, replayed: undefined })]],
  ])('forbids none %s', (_, found) => expect(lag(...found)).toBeUndefined());

  it('is measured from the later of received and replayed, and is never negative', () => {
    const text = (own: Values, answer = anAnswer()) => describePossibleLoss(answer, standby(own).now, aCall(limited));
    expect(text(far)).toBe('2 bytes behind the last recorded position of the former primary');
    expect(text(far, anAnswer({ received: 0x3000001n }))).toMatch(/^1 bytes/);
    expect(text({ primaryLsn: '0000000002000000' })).toMatch(/^0 bytes/);
  });
});

it('a loss is none if one of several peers has handed over, and is stated with consent to none', () => {
  const three = aCall({ rep_mode: 'sync', node_list: 'db1 db2 db3' });
  expect(
    describePossibleLoss(anAnswer(), standby({}, { handover: '0000000002FFFF00', timeline: history }).now, three),
  ).toContain('with everything');
  expect(
    describePossibleLoss(anAnswer(), standby({ acceptLoss: '0', primaryLsn: '0000000003000000' }).now, three),
  ).toMatch(/^0 bytes/);
  expect(describePossibleLoss(anAnswer(), standby({}).now, three)).toBe('with every commit that was acknowledged');
});

it('a loss is stated if this standby lacks the WAL that an offline peer has handed over', () => {
  const { now } = standby({ primaryLsn: '0000000003000002' }, { handover: '0000000004000000', timeline: history });
  expect(describePossibleLoss(anAnswer(), now, aCall(limited))).toMatch(/^2 bytes/);
});

it('a loss is stated if the handover is that of an earlier primary', () => {
  const earlier = { handover: '0000000002000000', timeline: history };
  const { now } = standby({ primaryLsn: '0000000003000002' }, earlier);
  expect(describePossibleLoss(anAnswer({ timeline: 2 }), now, aCall(limited))).toMatch(/^2 bytes/);
});
