// The conditions of the proof, one at a time: the node, its record, and the copies of the other members.
import { describe, expect, it } from '@jest/globals';
import type { RuleArguments } from '../../../../../agent/decision.ts';
import {
  findConcurrentPromotion,
  findWhyCommitsMustWait,
  findMemberWithoutRecord,
  findPossiblePrimary,
  findWhyPeerMayBePromoted,
  isKnownDown,
  isLostAndNotFenced,
  isProbeWithoutQuorum,
  canRelyOnDataStatusChange,
  needsFreshMembership,
  needsPeerRecords,
  needsRecordProof,
  listOnlinePeers,
  needsPromotionProof,
  recordCommitWait,
} from '../../../../../agent/rules/sync/record-proof.ts';
import type { Snapshot } from '../../../../../agent/snapshot.ts';
import type { Cluster, ClusterNode } from '../../../../../lib/pacemaker/cib/state.ts';
import type { ServerStatus } from '../../../../../lib/postgres/server/queries.ts';
import { aCall, aNode, anAnswer, aPrimary, aSnapshot, streaming } from '../../pretend-region.ts';

type World = {
  readonly nodes?: Readonly<Record<string, ClusterNode>>;
  readonly cluster?: Partial<Cluster>;
  readonly copies?: Snapshot['peerRecords'];
  readonly answer?: ServerStatus;
  readonly names?: readonly string[];
  readonly parameters?: Record<string, string>;
  readonly env?: Record<string, string>;
};

/** db1 acts. Of three nodes all are members, unless `nodes` has them otherwise. */
function aContext({ nodes, cluster, copies, answer, names, parameters, env }: World = {}): RuleArguments {
  const all = { db1: aNode('db1', { dataStatus: 'LATEST' }), db2: aNode('db2'), db3: aNode('db3'), ...nodes };
  return {
    call: aCall({ rep_mode: 'sync', node_list: 'db1 db2 db3', ...parameters }, env),
    snapshot: aSnapshot({
      cluster: { nodes: all, quorate: true, fencing: true, ...cluster },
      peerRecords: copies,
      syncNames: names,
      session: answer === undefined ? undefined : { answer },
    }),
  };
}

const unreadable = ({ call, snapshot }: RuleArguments): RuleArguments => ({
  call,
  snapshot: { ...snapshot, cluster: undefined },
});
const out = { dataStatus: 'DISCONNECT' } as const;
const current = { dataStatus: 'STREAMING|SYNC' } as const;
const fenced = { online: false, inMembership: false, expected: 'down' } as const;
const lost = { ...fenced, expected: 'member' } as const;
const silent = { online: false, inMembership: true, expected: 'member' } as const;
const probe = { OCF_RESKEY_CRM_meta_interval: '0' };
const inAsync = { rep_mode: 'async' };
const unproven = { go_alone: 'unproven' };

describe('the proof', () => {
  it.each([
    ['of a primary in sync mode', {}, [true, true]],
    ['of a promotion in async mode with fencing', { parameters: inAsync }, [false, true]],
    ['of nothing in async mode without fencing', { parameters: inAsync, cluster: { fencing: false } }, [false, false]],
    ['of both in sync mode without fencing', { cluster: { fencing: false } }, [true, true]],
    ['of nothing with go_alone=unproven', { parameters: unproven }, [false, false]],
  ])('is required %s', (_, world, expected) => {
    const context = aContext(world);
    expect([needsRecordProof(context.call), needsPromotionProof(context)]).toEqual(expected);
  });

  it('is not required of a promotion in async mode if the cluster cannot be read', () =>
    expect(needsPromotionProof(unreadable(aContext({ parameters: inAsync })))).toBe(false));
});

describe('commits need not wait for a standby', () => {
  const recorded = { db2: aNode('db2', out) };
  const copies = { db2: { db2: 'DISCONNECT' }, db3: { db2: 'DISCONNECT' } };

  it.each<[string, World, string | undefined]>([
    ['that every member has recorded as out', { nodes: recorded, copies }, undefined],
    ['that is fenced and recorded as out', { nodes: { db2: aNode('db2', out, fenced) }, copies }, undefined],
    ['that the cluster does not have', { nodes: { db2: undefined as never } }, undefined],
    ['with go_alone=unproven', { parameters: unproven }, undefined],
  ])('%s', (_, world, why) => expect(findWhyCommitsMustWait('db2', aContext(world))).toBe(why));

  it('that is online and has confirmed its record, even without fencing', () => {
    const world = { nodes: recorded, copies, cluster: { fencing: false } };
    expect(findWhyCommitsMustWait('db2', aContext(world))).toBeUndefined();
  });

  it.each<[string, World, string]>([
    ['without a record', { copies }, 'the record is not written yet'],
    [
      'if one member has no record',
      { nodes: recorded, copies: { db2: copies.db2 } },
      'db3 has not confirmed the record',
    ],
    [
      'if one member has another record',
      { nodes: recorded, copies: { ...copies, db3: { db2: 'LATEST' } } },
      'db3 has not confirmed the record',
    ],
    ['if no copy was read', { nodes: recorded }, 'db2 has not confirmed the record'],
    ['without quorum', { nodes: recorded, copies, cluster: { quorate: false } }, 'no quorum'],
    [
      'that is lost without fencing',
      { nodes: { db2: aNode('db2', out, lost) }, copies, cluster: { fencing: false } },
      'fencing is off, so a lost node may still run (go_alone=unproven would accept that)',
    ],
    [
      'whose Pacemaker is silent',
      { nodes: { db2: aNode('db2', out, silent) }, copies },
      'Pacemaker on db2 does not answer',
    ],
    ['that is lost', { nodes: { db2: aNode('db2', out, lost) }, copies }, 'db2 is lost and not fenced yet'],
  ])('but must wait for one %s', (_, world, why) => expect(findWhyCommitsMustWait('db2', aContext(world))).toBe(why));

  it('that is online and has confirmed its record, even without fencing', () => {
    const world = { nodes: recorded, copies, cluster: { fencing: false } };
    expect(findWhyCommitsMustWait('db2', aContext(world))).toBeUndefined();
  });

  it('but must wait if the cluster cannot be read', () =>
    expect(findWhyCommitsMustWait('db2', unreadable(aContext()))).toBe('the cluster cannot be read'));
});

describe('a second promotion', () => {
  const recorded = { db2: aNode('db2', out) };
  const copies = { db2: { db2: 'DISCONNECT' }, db3: { db2: 'DISCONNECT' } };
  const ignoring = { quorate: false, ignoresQuorum: true } as const;

  it.each<[string, World, string | undefined]>([
    ['is excluded in async mode by the records', { parameters: inAsync, nodes: recorded, copies }, undefined],
    [
      'is possible in async mode without quorum',
      { parameters: inAsync, nodes: recorded, copies, cluster: { quorate: false } },
      'no quorum',
    ],
    [
      'is excluded in async mode without quorum if Pacemaker ignores it',
      { parameters: inAsync, nodes: recorded, copies, cluster: ignoring },
      undefined,
    ],
    [
      'is possible in sync mode without quorum, though Pacemaker ignores it',
      { nodes: recorded, copies, cluster: ignoring },
      'no quorum',
    ],
    [
      'is possible on a lost node',
      { parameters: inAsync, nodes: { db2: aNode('db2', out, lost) }, copies },
      'db2 is lost and not fenced yet',
    ],
    ['is possible without a record', { parameters: inAsync, copies }, 'the record is not written yet'],
    ['is not examined with go_alone=unproven', { parameters: unproven }, undefined],
  ])('%s', (_, world, why) => expect(findWhyPeerMayBePromoted('db2', aContext(world))).toBe(why));

  it('that is online and has confirmed its record, even without fencing', () => {
    const world = { nodes: recorded, copies, cluster: { fencing: false } };
    expect(findWhyCommitsMustWait('db2', aContext(world))).toBeUndefined();
  });

  const ofOther = 'its CIB has the record of another promotion, which marks this node as out of date';
  it.each<[string, World, object | undefined]>([
    [
      'shows in the copy of a member',
      { copies: { db2: { db1: 'LATEST' }, db3: { db1: 'DISCONNECT' } } },
      { peer: 'db3', why: ofOther },
    ],
    ['does not show where all copies agree', { copies: { db2: { db1: 'LATEST' }, db3: { db1: 'LATEST' } } }, undefined],
    ['does not show in a copy that was not read', {}, undefined],
    [
      'does not show to a node that was ruled out before',
      { nodes: { db1: aNode('db1', out) }, copies: { db2: { db1: 'DISCONNECT' } } },
      undefined,
    ],
  ])('%s', (_, world, expected) => expect(findConcurrentPromotion(aContext(world))).toEqual(expected));
});

describe('a probe decides with the records', () => {
  it.each<[string, World, boolean]>([
    ['not without quorum', { env: probe, cluster: { quorate: false } }, true],
    ['with quorum', { env: probe }, false],
    ['without quorum if Pacemaker ignores it', { env: probe, cluster: { quorate: false, ignoresQuorum: true } }, false],
    ['always, as a monitor does', { cluster: { quorate: false } }, false],
  ])('%s', (_, world, isBlind) => {
    const { snapshot, call } = aContext(world);
    expect(isProbeWithoutQuorum(snapshot.cluster, call)).toBe(isBlind);
  });

  it('if the cluster cannot be read', () =>
    expect(isProbeWithoutQuorum(undefined, aContext({ env: probe }).call)).toBe(false));
});

describe('the membership is read again', () => {
  const blind = { env: probe, cluster: { quorate: false } };
  const waiting = { nodes: { db2: aNode('db2', out, lost), db3: aNode('db3', out, fenced) }, answer: anAnswer() };

  it.each<[string, string, World, boolean]>([
    ['for a primary that a probe finds without quorum', 'monitor', { ...blind, answer: aPrimary() }, true],
    ['not for a standby that a probe finds', 'monitor', { ...blind, answer: anAnswer() }, false],
    ['not for a server that does not answer', 'monitor', blind, false],
    ['for a promotion that waits for a lost node', 'promote', waiting, true],
    ['not for a monitor of that standby', 'monitor', waiting, false],
    [
      'not before the lost node is recorded',
      'promote',
      { nodes: { db2: aNode('db2', {}, lost) }, answer: anAnswer() },
      false,
    ],
    [
      'not when nothing is missing',
      'promote',
      { nodes: { db2: aNode('db2', out, fenced), db3: aNode('db3', out, fenced) }, answer: anAnswer() },
      false,
    ],
    ['not for a server that is promoted already', 'promote', { ...waiting, answer: aPrimary() }, false],
  ])('%s', (_, action, world, expected) => expect(needsFreshMembership(action, aContext(world))).toBe(expected));
});

describe('a node', () => {
  it.each<[string, Partial<ClusterNode>, { isDown: boolean; isGone: boolean; why: string | undefined }]>([
    ['that is online', {}, { isDown: false, isGone: false, why: undefined }],
    ['that is fenced', fenced, { isDown: true, isGone: false, why: undefined }],
    ['that is lost', lost, { isDown: false, isGone: true, why: 'db2 is lost and not fenced yet' }],
    ['whose Pacemaker is silent', silent, { isDown: false, isGone: true, why: 'Pacemaker on db2 does not answer' }],
    [
      'whose Pacemaker was stopped',
      { ...silent, expected: 'down' },
      { isDown: false, isGone: false, why: 'Pacemaker on db2 does not answer' },
    ],
  ])('%s is down, lost, or possibly a primary', (_, changes, { isDown, isGone, why }) => {
    const context = aContext({ nodes: { db2: aNode('db2', {}, changes) }, parameters: { synchronous_standbys: '1' } });
    expect([isKnownDown('db2', context), isLostAndNotFenced('db2', context)]).toEqual([isDown, isGone]);
    expect(findPossiblePrimary(context)).toEqual(why === undefined ? undefined : { peer: 'db2', why });
  });

  it('is not known to be down without the proof', () =>
    expect(isKnownDown('db2', aContext({ nodes: { db2: aNode('db2', {}, fenced) }, parameters: unproven }))).toBe(
      false,
    ));

  it('that the cluster does not have is neither down nor lost', () => {
    const context = aContext();
    expect([isKnownDown('db9', context), isLostAndNotFenced('db9', context)]).toEqual([false, false]);
  });

  it('is a possible primary only where an election counts voters', () => {
    const nodes = { db2: aNode('db2', {}, lost) };
    expect(findPossiblePrimary(aContext({ nodes }))).toBeUndefined();
    const counted = { synchronous_standbys: '1', ...unproven };
    expect(findPossiblePrimary(aContext({ nodes, parameters: counted }))).toBeUndefined();
  });

  it('may be recorded if the record can be proven, or needs no proof', () => {
    expect(canRelyOnDataStatusChange('db2', aContext())).toBe(true);
    expect(canRelyOnDataStatusChange('db2', aContext({ cluster: { quorate: false } }))).toBe(false);
    expect(canRelyOnDataStatusChange('db2', aContext({ cluster: { quorate: false }, parameters: unproven }))).toBe(
      true,
    );
  });
});

describe('the other members', () => {
  it('are the online nodes except this one', () => {
    const { snapshot, call } = aContext({ nodes: { db3: aNode('db3', {}, fenced) } });
    expect(listOnlinePeers(snapshot, call)).toEqual(['db2']);
    expect(listOnlinePeers({ ...snapshot, cluster: undefined }, call)).toEqual([]);
  });

  it('are searched for one whose copy lacks the record of a voter', () => {
    const copies = { db2: { db2: 'STREAMING|QUORUM' }, db3: { db2: 'STREAMING|ASYNC' } };
    expect(findMemberWithoutRecord('db2', aContext({ copies }))).toBe('db3');
    expect(findMemberWithoutRecord('db2', aContext({ copies: { ...copies, db3: copies.db2 } }))).toBeUndefined();
    expect(findMemberWithoutRecord('db2', aContext())).toBe('db2');
    expect(findMemberWithoutRecord('db2', aContext({ parameters: unproven }))).toBeUndefined();
  });
});

describe('the copies of the members are read', () => {
  const named = { names: ['db2'], nodes: { db2: aNode('db2', out) } };
  const gone = aPrimary({ senders: [] });
  const quorum = { synchronous_standbys: '1' };
  const joining = { parameters: quorum, names: ['db3'], nodes: { db2: aNode('db2', current) } };
  const catching = { ...streaming, state: 'CATCHUP' };

  it.each<[string, string, World]>([
    ['by a primary whose standby is recorded as out', 'monitor', { ...named, answer: gone }],
    ['by its notify too', 'notify', { ...named, answer: gone }],
    ['if that standby catches up', 'monitor', { ...named, answer: aPrimary({ senders: [catching] }) }],
    [
      'if the server still counts a standby that is fenced',
      'monitor',
      { ...named, nodes: { db2: aNode('db2', out, fenced) }, answer: aPrimary() },
    ],
    ['before commits wait for a recorded voter', 'monitor', { ...joining, answer: aPrimary() }],
    [
      'by its notify before that',
      'notify',
      { ...joining, answer: aPrimary({ senders: [{ ...streaming, applicationName: 'DB2' }] }) },
    ],
    [
      'by a promotion that has recorded the others',
      'promote',
      { nodes: { db2: aNode('db2', out) }, answer: anAnswer() },
    ],
  ])('%s', (_, action, world) => {
    const { snapshot, call } = aContext(world);
    expect(needsPeerRecords(action, snapshot, call)).toBe(true);
  });

  it.each<[string, string, World]>([
    ['while all standbys stream', 'monitor', { ...named, answer: aPrimary() }],
    ['by a start', 'start', { ...named, answer: gone }],
    ['before the standby is recorded', 'monitor', { names: ['db2'], answer: gone }],
    [
      'for a standby outside node_list',
      'monitor',
      { ...named, names: ['db9'], nodes: { db9: aNode('db9', out) }, answer: gone },
    ],
    ['while the record cannot be proven', 'monitor', { ...named, cluster: { quorate: false }, answer: gone }],
    ['without the proof', 'monitor', { ...named, parameters: unproven, answer: gone }],
    ['by a standby', 'monitor', { ...named, answer: anAnswer() }],
    ['without an answer', 'monitor', named],
    ['for a voter that is named', 'monitor', { ...joining, names: ['db2'], answer: aPrimary() }],
    [
      'for a voter that does not stream',
      'monitor',
      { ...joining, names: [], answer: aPrimary({ senders: [catching] }) },
    ],
    [
      'for a voter while its record cannot be proven',
      'monitor',
      { ...joining, names: [], cluster: { quorate: false }, answer: aPrimary() },
    ],
    ['for a standby that is no voter', 'monitor', { ...joining, names: [], nodes: {}, answer: aPrimary() }],
    ['for a voter by a start', 'start', { ...joining, answer: aPrimary() }],
    ['for a voter by a standby', 'monitor', { ...joining, answer: anAnswer({ senders: [streaming] }) }],
    [
      'for a joining standby without a quorum of standbys',
      'monitor',
      { ...joining, parameters: {}, names: [], answer: aPrimary() },
    ],
    ['by a promotion that has not recorded the others', 'promote', { answer: anAnswer() }],
    ['by a promotion beside a lost node', 'promote', { nodes: { db2: aNode('db2', out, lost) }, answer: anAnswer() }],
    ['by a promotion that is done', 'promote', { nodes: { db2: aNode('db2', out) }, answer: aPrimary() }],
  ])('not %s', (_, action, world) => {
    const { snapshot, call } = aContext(world);
    expect(needsPeerRecords(action, snapshot, call)).toBe(false);
  });

  it('not if the cluster cannot be read', () => {
    const { snapshot, call } = unreadable(aContext({ ...named, answer: gone }));
    expect(needsPeerRecords('monitor', snapshot, call)).toBe(false);
    expect(needsPeerRecords('promote', snapshot, call)).toBe(false);
  });
});

describe('the record of what commits wait for', () => {
  const wait = { peer: 'db2', why: 'no quorum' };
  const told = (waiting: string) => aContext({ nodes: { db1: aNode('db1', { waiting }) } });
  const written = (value: string | undefined) => [{ do: 'set attribute', node: 'db1', key: 'waiting', value }];

  it.each([
    ['starts with the present second', aContext(), 'db2 since 1700000000: no quorum'],
    ['keeps the time of the same standby', told('db2 since 1600000000: other'), 'db2 since 1600000000: no quorum'],
    ['starts again for another standby', told('db3 since 1600000000: other'), 'db2 since 1700000000: no quorum'],
    ['starts again after a text that has no time', told('db2 since then'), 'db2 since 1700000000: no quorum'],
  ])('%s', (_, context, value) => expect(recordCommitWait(wait, context)).toEqual(written(value)));

  it('is deleted when they wait no longer, and else not written twice', () => {
    expect(recordCommitWait(undefined, told('db2 since 1600000000: other'))).toEqual(written(undefined));
    expect(recordCommitWait(undefined, aContext())).toEqual([]);
    expect(recordCommitWait(wait, told('db2 since 1600000000: no quorum'))).toEqual([]);
  });
});
