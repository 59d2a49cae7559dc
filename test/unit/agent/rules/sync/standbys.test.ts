// One look of a primary at its standbys: which records and names it changes, in which order, and what it leaves for the
// next look.
import { describe, expect, it } from '@jest/globals';
import {
  awaitStandbys,
  hasHiddenStandbyStates,
  recordStandbys,
  type StandbyRecordPlan,
} from '../../../../../agent/rules/sync/standbys.ts';
import { parseRepModeConf, formatRepModeConf } from '../../../../../agent/rules/sync/sync-names.ts';
import { describeStep as inWords, type Step } from '../../../../../agent/steps.ts';
import type { Cluster, ClusterNode } from '../../../../../lib/pacemaker/cib/state.ts';
import type { ServerStatus, StandbySender } from '../../../../../lib/postgres/server/queries.ts';
import { aCall, aNode, aPrimary, aSnapshot } from '../../pretend-region.ts';

const end = 0x3000000n;
const point = '0000000003000000';

type World = {
  /** The other nodes. Every member's copy of the CIB has `copies`, or else the present records. */
  readonly nodes: readonly ClusterNode[];
  readonly copies?: Readonly<Record<string, string>>;
  readonly senders?: readonly StandbySender[];
  readonly names?: readonly string[];
  readonly answer?: Partial<ServerStatus>;
  readonly cluster?: Partial<Cluster>;
  readonly parameters?: Record<string, string>;
};

/** The steps of one look of db1. Names are written as `name db2 db3`. */
function look({ nodes, copies, senders = [], names = [], answer, cluster, parameters = {} }: World) {
  const members = ['db1', ...nodes.map(({ name }) => name)];
  const call = aCall({ rep_mode: 'sync', node_list: members.join(' '), ...parameters });
  const records =
    copies ?? Object.fromEntries(nodes.map((node) => [node.name, node.attributes.forever['pg-data-status'] ?? '']));
  const snapshot = aSnapshot({
    syncNames: names,
    peerRecords: Object.fromEntries(members.map((member) => [member, records])),
    cluster: {
      nodes: Object.fromEntries([aNode('db1', { dataStatus: 'LATEST' }), ...nodes].map((node) => [node.name, node])),
      quorate: true,
      fencing: true,
      ...cluster,
    },
  });
  const inForce = /'(.*)'/.exec(formatRepModeConf(names, call.parameters.synchronous_standbys))?.[1] ?? '';
  const found = aPrimary({ senders, synchronousStandbyNames: inForce, written: end, ...answer });
  const { steps, again } = recordStandbys(found, snapshot, call);
  return { steps: steps.map(aLine), again };
}

function aLine(step: Step): string {
  return step.do === 'write file' ? `name ${parseRepModeConf(step.content)?.join(' ') ?? ''}`.trim() : inWords(step);
}

const named = (...names: readonly string[]) => [['name', ...names].join(' '), 'reload server'];
const sender = (applicationName: string, syncState = 'SYNC', changes: Partial<StandbySender> = {}): StandbySender => ({
  applicationName,
  syncState,
  state: 'STREAMING',
  flushed: end,
  ...changes,
});
const lost = { online: false, inMembership: false, expected: 'member' } as const;
const one = { synchronous_standbys: '1' };
const two = { synchronous_standbys: '2' };
const unproven = { go_alone: 'unproven' };
const noQuorum = { quorate: false };
const follower = (name: string, more = {}) =>
  aNode(name, { dataStatus: 'STREAMING|ASYNC', status: 'HS:async', ...more });
const current = (name: string, more = {}) => aNode(name, { dataStatus: 'STREAMING|SYNC', status: 'HS:sync', ...more });
const voter = (name: string, more = {}) => aNode(name, { dataStatus: 'STREAMING|QUORUM', status: 'HS:sync', ...more });

describe('a standby that joins', () => {
  it('is recorded when it has flushed its own sync-point, also if commits wait for two standbys', () => {
    const nodes = ['db2', 'db3'].map((name) => follower(name, { syncPoint: point }));
    const senders = [sender('db2', 'QUORUM'), sender('db3', 'QUORUM', { flushed: end - 1n })];
    const { steps } = look({ nodes, senders, names: ['db2', 'db3'], parameters: two });
    expect(steps.filter((step) => step.includes('dataStatus'))).toEqual(['set dataStatus of db2 to STREAMING|QUORUM']);
  });

  it('is named first if more confirmations are needed with it, and its old sync-point goes', () => {
    const db2 = follower('db2', { syncPoint: point });
    expect(look({ nodes: [db2], senders: [sender('db2', 'ASYNC')] })).toEqual({
      steps: ['delete syncPoint of db2', ...named('db2')],
      again: undefined,
    });
  });

  it('is the only one in a look: the second stays as it is', () => {
    const senders = [sender('db2', 'ASYNC'), sender('db3', 'ASYNC')];
    expect(look({ nodes: [follower('db2'), follower('db3')], senders }).steps).toEqual(named('db2'));
  });

  it('is not named again while the server has not loaded its name', () => {
    const world = { nodes: [follower('db2')], names: ['db2'], senders: [sender('db2', 'ASYNC')] };
    expect(look({ ...world, parameters: two }).steps).toEqual([]);
  });

  it('is named with the external standbys, in one step', () => {
    const senders = [sender('db2', 'ASYNC'), sender('far', 'ASYNC')];
    const parameters = { external_standby_node_list: 'far' };
    expect(look({ nodes: [follower('db2')], senders, parameters }).steps).toEqual(named('db2', 'far'));
  });

  it('raises the number of confirmations up to synchronous_standbys', () => {
    const world = { nodes: [voter('db2'), follower('db3')], names: ['db2'], parameters: two };
    const senders = [sender('db2', 'QUORUM'), sender('db3', 'ASYNC')];
    expect(look({ ...world, senders }).steps).toEqual(named('db2', 'db3'));
  });
});

describe('a further voter', () => {
  const senders = [sender('db2', 'QUORUM'), sender('db3', 'ASYNC'), sender('db4', 'ASYNC')];
  const world = { names: ['db2'], senders, parameters: one };
  const joining = (more = {}) => [voter('db2', { score: '100' }), follower('db3', more), current('db4')];

  it('is recorded before it is named, and the scores of the other voters change with it', () => {
    expect(look({ ...world, nodes: [voter('db2', { score: '100' }), follower('db3')] })).toEqual({
      steps: [
        'set dataStatus of db3 to STREAMING|QUORUM',
        'set status of db3 to HS:sync',
        'set score of db2 to -INFINITY',
      ],
      again: 'at once',
    });
  });

  it('is recorded before another look also if that is a single step', () => {
    const db3 = follower('db3', { status: 'HS:sync' });
    expect(look({ ...world, nodes: [voter('db2'), db3] })).toEqual({
      steps: ['set dataStatus of db3 to STREAMING|QUORUM'],
      again: 'at once',
    });
  });

  it('is named when every member has its record', () => {
    const nodes = [voter('db2'), voter('db3')];
    expect(look({ ...world, nodes }).steps).toEqual(named('db2', 'db3'));
    expect(look({ ...world, nodes, copies: { db2: 'STREAMING|QUORUM' } }).steps).toEqual([]);
  });

  it('is recorded and named in one look with go_alone=unproven', () => {
    const nodes = [voter('db2'), follower('db3')];
    expect(look({ ...world, nodes, parameters: { ...one, ...unproven } }).steps).toEqual([
      'set dataStatus of db3 to STREAMING|QUORUM',
      'set status of db3 to HS:sync',
      ...named('db2', 'db3'),
    ]);
  });

  it('changes no score of a node that is no voter', () => {
    const db4 = follower('db4', { score: '100' });
    const steps = look({ ...world, senders: senders.slice(0, 2), nodes: [voter('db2'), follower('db3'), db4] }).steps;
    expect(steps.join()).not.toContain('db4');
  });

  it('is not recorded without quorum', () =>
    expect(look({ ...world, nodes: joining(), cluster: noQuorum }).steps.join()).not.toContain('db3'));

  it('waits until every named one has a record', () => {
    const nodes = [voter('db2'), follower('db3', { syncPoint: point }), follower('db4')];
    const rows = [sender('db2', 'QUORUM'), sender('db3', 'QUORUM', { flushed: 0n }), sender('db4', 'ASYNC')];
    const found = look({ nodes, senders: rows, names: ['db2', 'db3'], parameters: two });
    expect(found.steps.join()).not.toContain('db4');
  });
});

describe('a named standby', () => {
  const world = { names: ['db2'], senders: [sender('db2')] };

  it('is recorded as current when it has the WAL from before it was named', () => {
    expect(look({ ...world, nodes: [follower('db2', { syncPoint: point })] })).toEqual({
      steps: ['set dataStatus of db2 to STREAMING|SYNC', 'set status of db2 to HS:sync', 'delete syncPoint of db2'],
      again: undefined,
    });
  });

  it('is not recorded as current without quorum', () =>
    expect(look({ ...world, nodes: [follower('db2', { syncPoint: point })], cluster: noQuorum }).steps).toEqual([]));

  it('that lacks some of that WAL does not keep the next one from its record', () => {
    const senders = [sender('db2', 'SYNC', { flushed: end - 1n }), sender('db3', 'ASYNC')];
    const db3 = aNode('db3', { dataStatus: 'DISCONNECT', status: 'HS:async' });
    expect(look({ nodes: [follower('db2', { syncPoint: point }), db3], senders, names: ['db2'] })).toEqual({
      steps: ['set dataStatus of db3 to STREAMING|ASYNC'],
      again: 'settling',
    });
  });

  it('whose sync-point is written keeps the next one waiting, and the external ones too', () => {
    const senders = [sender('db2'), sender('db3', 'ASYNC'), sender('far', 'ASYNC')];
    const nodes = [follower('db2'), aNode('db3', { dataStatus: 'DISCONNECT' })];
    const parameters = { external_standby_node_list: 'far' };
    expect(look({ nodes, senders, names: ['db2'], parameters })).toEqual({
      steps: [`set syncPoint of db2 to ${point}`],
      again: 'settling',
    });
  });
});

describe('a standby that the cluster has lost and the server still counts', () => {
  const db2 = { ...current('db2'), ...lost };
  const world = { nodes: [db2], names: ['db2'] };
  const waits = ['set waiting of db1 to db2 since 1700000000: db2 is lost and not fenced yet'];

  it.each<[string, Partial<StandbySender>, Partial<ServerStatus>, readonly string[]]>([
    ['lacks WAL: commits wait for it', { flushed: end - 1n }, {}, waits],
    ['has no known position: commits wait for it', { flushed: undefined }, {}, waits],
    ['has all WAL: nothing waits', { flushed: end }, {}, []],
    ['cannot be compared: nothing waits', { flushed: 0n }, { written: undefined }, []],
  ])('%s', (_, row, answer, steps) =>
    expect(look({ ...world, senders: [sender('db2', 'SYNC', row)], answer }).steps).toEqual(steps),
  );

  it('is recorded as the server has it with go_alone=unproven', () => {
    const senders = [sender('db2', 'QUORUM', { flushed: 0n })];
    expect(look({ ...world, senders, parameters: unproven }).steps).toEqual([
      'set dataStatus of db2 to STREAMING|QUORUM',
    ]);
  });
});

describe('a standby that leaves', () => {
  it('is recorded as out before its name goes, with its sync-point', () => {
    const db2 = current('db2', { syncPoint: point });
    expect(look({ nodes: [db2], names: ['db2'] })).toEqual({
      steps: ['set dataStatus of db2 to DISCONNECT', 'delete syncPoint of db2'],
      again: 'at once',
    });
  });

  it('leads to another look also if its record is a single step', () =>
    expect(look({ nodes: [current('db2')], names: ['db2'] })).toEqual({
      steps: ['set dataStatus of db2 to DISCONNECT'],
      again: 'at once',
    }));

  it('loses its name when the record is proven', () => {
    const out = aNode('db2', { dataStatus: 'DISCONNECT' });
    expect(look({ nodes: [out], names: ['db2'] }).steps).toEqual(named());
  });

  it('loses its name at once if as many confirmations are needed without it', () => {
    const nodes = [voter('db2', { syncPoint: point }), voter('db3')];
    const senders = [sender('db3', 'QUORUM')];
    expect(look({ nodes, names: ['db2', 'db3'], senders, parameters: one }).steps).toEqual([
      'delete syncPoint of db2',
      ...named('db3'),
    ]);
  });

  it('leads to another look at once, though the other standby still catches up', () => {
    const nodes = [follower('db2', { syncPoint: point }), voter('db3')];
    const senders = [sender('db2', 'QUORUM', { flushed: 0n })];
    expect(look({ nodes, names: ['db2', 'db3'], senders, parameters: two })).toEqual({
      steps: ['set dataStatus of db3 to DISCONNECT'],
      again: 'at once',
    });
  });
});

describe('a voter that has left and is no longer named', () => {
  const senders = [sender('db3', 'QUORUM')];
  const world = { names: ['db3'], senders, parameters: one };
  const record = ['set dataStatus of db2 to DISCONNECT'];

  it('counts until another one has the WAL that only it had', () => {
    const nodes = (more = {}) => [voter('db2', more), voter('db3')];
    expect(look({ ...world, nodes: nodes() })).toEqual({
      steps: [`set syncPoint of db2 to ${point}`],
      again: 'settling',
    });
    const settled = nodes({ syncPoint: point });
    expect(look({ ...world, nodes: settled })).toEqual({ steps: record, again: undefined });
    const behind = [sender('db3', 'QUORUM', { flushed: end - 1n })];
    expect(look({ ...world, senders: behind, nodes: settled })).toEqual({ steps: [], again: 'settling' });
    expect(look({ ...world, nodes: settled, cluster: noQuorum }).steps).toEqual([]);
  });

  it.each<[string, World]>([
    ['it was no voter', { ...world, nodes: [follower('db2'), voter('db3')] }],
    ['commits wait for no other', { ...world, names: [], senders: [], nodes: [voter('db2')] }],
    [
      'each commit waits for all',
      { ...world, senders: [sender('db3')], parameters: {}, nodes: [current('db2'), current('db3')] },
    ],
  ])('is recorded as out at once where %s', (_, found) => expect(look(found).steps).toEqual(record));
});

it('the sync-point fails the action if it cannot be written', () => {
  const snapshot = aSnapshot({
    syncNames: ['db2'],
    cluster: { nodes: { db2: follower('db2') }, quorate: true, fencing: true },
  });
  const answer = aPrimary({ senders: [sender('db2')], synchronousStandbyNames: '"db2"' });
  expect(recordStandbys(answer, snapshot, aCall({ rep_mode: 'sync' })).steps[0]).toMatchObject({
    key: 'syncPoint',
    must: true,
  });
});

it('nothing is recorded where the server hides the states of its standbys', () => {
  const senders = [sender('db2', 'SYNC', { state: undefined }), sender('db3')];
  expect(hasHiddenStandbyStates(aPrimary({ senders }))).toBe(true);
  expect(look({ nodes: [aNode('db2'), aNode('db3')], senders })).toEqual({ steps: [], again: undefined });
});

describe('the next look', () => {
  const step = { do: 'reload server' } as const;
  const pause = { do: 'wait', ms: 200 };
  const after = (ms: number, again: StandbyRecordPlan['again'], timeout = 60_000) => {
    const call = aCall({}, { OCF_RESKEY_CRM_meta_timeout: `${timeout}` });
    const snapshot = aSnapshot({ remainingMs: timeout - ms });
    return awaitStandbys('promoted', { steps: [step], again }, { snapshot, call });
  };
  const otherwise = { exit: 'promoted', because: { code: 'SETTLING' } };

  it.each([0, 9999])('follows after %i ms, while a standby catches up, with a pause', (ms) =>
    expect(after(ms, 'settling')).toEqual({ steps: [step, pause], then: 'look again', otherwise }),
  );

  it('is left to the next monitor after 10 s, or half of a shorter time-out', () => {
    const left = { steps: [step], then: 'promoted', because: { code: 'SETTLING' } };
    expect([after(10_000, 'settling'), after(5000, 'settling', 10_000)]).toEqual([left, left]);
    expect(after(4999, 'settling', 10_000).then).toBe('look again');
  });

  it.each([0, 30_000])('follows without a pause where more can be recorded at once, also after %i ms', (ms) =>
    expect(after(ms, 'at once')).toEqual({ steps: [step], then: 'look again', otherwise }),
  );
});
