// What a node does when Pacemaker changes another one.
import { describe, expect, it } from '@jest/globals';
import type { Decision } from '../../../../agent/decision.ts';
import { handleNotification } from '../../../../agent/rules/notify.ts';
import type { Snapshot } from '../../../../agent/snapshot.ts';
import { describeStep as inWords } from '../../../../agent/steps.ts';
import { aCall, aNode, anAnswer, aSnapshotOfEachState, history } from '../pretend-region.ts';

type Names = { readonly promote?: string; readonly demote?: string; readonly master?: string };

type World = {
  readonly names: Names;
  readonly state: 'standby' | 'primary';
  readonly changes: Partial<Snapshot>;
  readonly values: object;
  readonly given: Record<string, string>;
};
const plain: World = { names: {}, state: 'standby', changes: {}, values: {}, given: {} };

function notify(moment: string, world: Partial<World> = {}) {
  const { names, state, changes, values, given } = { ...plain, ...world };
  const [type, operation] = moment.split('-');
  const lists = Object.fromEntries(
    Object.entries(names).map(([name, nodes]) => [`OCF_RESKEY_CRM_meta_notify_${name}_uname`, nodes]),
  );
  const env = { OCF_RESKEY_CRM_meta_notify_type: type, OCF_RESKEY_CRM_meta_notify_operation: operation, ...lists };
  const nodes = { db1: aNode('db1', values), db2: aNode('db2', { baseline: '0000000002000000' }), db3: aNode('db3') };
  const snapshot = { ...aSnapshotOfEachState[state], cluster: { nodes, quorate: true, fencing: true }, ...changes };
  const decision: Decision = handleNotification(snapshot, aCall({ node_list: 'db1 db2 db3', ...given }, env));
  return { steps: decision.steps.map(inWords), then: decision.then, because: decision.because };
}

const nothing = { steps: [], then: 'success', because: undefined };
const sync = { rep_mode: 'sync' };

it.each(['pre-start', 'pre-stop', 'pre-demote'])('%s changes nothing', (moment) =>
  expect(notify(moment, { names: { master: 'db1' }, state: 'primary' })).toEqual(nothing),
);

it('a single server does nothing', () =>
  expect(notify('post-promote', { values: { baseline: 'x' }, given: { rep_mode: 'slave' } })).toEqual(nothing));

describe.each(['post-start', 'post-stop'])('%s', (moment) => {
  it('has the primary record its standbys', () => {
    const found = notify(moment, { names: { master: 'db1' }, state: 'primary' });
    expect(found).toEqual({
      steps: [
        'set dataStatus of db2 to STREAMING|ASYNC',
        'set status of db2 to HS:async',
        'set dataStatus of db3 to DISCONNECT',
      ],
      then: 'success',
      because: undefined,
    });
  });

  it('changes nothing on other nodes, and on a server that is no primary', () => {
    expect(notify(moment, { names: { master: 'db2' }, state: 'primary' })).toEqual(nothing);
    expect(notify(moment, { names: { master: 'db1' } })).toEqual(nothing);
    expect(notify(moment, { state: 'primary' })).toEqual(nothing);
  });
});

describe('before another node is promoted', () => {
  const newer = { names: { promote: 'db2' }, values: { baseline: '0000000003000000' }, given: sync };

  it('a node with newer data objects in sync mode', () => {
    const because = { code: 'NEWER_THAN_PROMOTED', mine: '0000000003000000', other: '0000000002000000', node: 'db2' };
    expect(notify('pre-promote', newer)).toEqual({ steps: ['ban this node'], then: 'generic', because });
  });

  it.each<[string, Partial<World>]>([
    ['the same data', { ...newer, values: { baseline: '0000000002000000' } }],
    ['no position', { ...newer, values: {} }],
    ['a rival without a position', { ...newer, names: { promote: 'db3' } }],
    ['itself as the rival', { ...newer, names: { promote: 'db1' } }],
    ['no rival', { ...newer, names: {} }],
    ['async mode', { ...newer, given: {} }],
    ['two members', { ...newer, given: { ...sync, node_list: 'db1 db2' } }],
  ])('a node with %s does not', (_, found) => expect(notify('pre-promote', found)).toEqual(nothing));
});

it('after a promotion the positions of the election are deleted, and the baseline of the others', () => {
  const values = { xlogLoc: 'x', history: 'x', lineage: 'x', baseline: 'x' };
  const steps = ['delete xlogLoc of db1', 'delete history of db1', 'delete lineage of db1'];
  const after = (promote: string) => notify('post-promote', { names: { promote }, values }).steps;
  expect([after('db1'), after('db2')]).toEqual([steps, [...steps, 'delete baseline of db1']]);
});

it('two nodes with election=published need no notification of a promotion', () => {
  const given = { node_list: 'db1 db2', election: 'published' };
  // The agent has not read the CIB then, and would write every attribute that a rule names.
  expect(notify('post-promote', { names: { promote: 'db2' }, given, changes: { cluster: undefined } })).toEqual(
    nothing,
  );
});

describe('after a demotion', () => {
  it('a standby publishes its position', () =>
    expect(notify('post-demote', { names: { demote: 'db2' } })).toEqual({
      steps: ['set baseline of db1 to 0000000003000000', 'set status of db1 to HS:alone'],
      then: 'success',
    }));

  it('the demoted node, the promoted one, and a server without a position publish none', () => {
    expect(notify('post-demote', { names: { demote: 'db1' } })).toEqual(nothing);
    expect(notify('post-demote', { names: { demote: 'db2', master: 'db1' } })).toEqual(nothing);
    expect(notify('post-demote', { names: { demote: 'db2' }, changes: { session: undefined } })).toEqual(nothing);
    const session = { answer: anAnswer({ received: undefined, replayed: undefined }) };
    expect(notify('post-demote', { names: { demote: 'db2' }, changes: { session } })).toEqual(nothing);
  });
});

it('in sync mode the primary looks again if more can be recorded', () => {
  const nodes = { db1: aNode('db1', { timeline: history }), db2: aNode('db2', { dataStatus: 'STREAMING|SYNC' }) };
  const changes = { syncNames: ['db2'], cluster: { nodes, quorate: true, fencing: true } };
  const found = notify('post-stop', {
    names: { master: 'db1' },
    state: 'primary',
    changes,
    given: { ...sync, node_list: 'db1 db2' },
  });
  expect(found.then).toBe('success');
  const gone = { ...aSnapshotOfEachState.primary.session, answer: { ...anAnswer({ inRecovery: false }), senders: [] } };
  const lost = notify('post-stop', {
    names: { master: 'db1' },
    state: 'primary',
    changes: { ...changes, session: gone },
    given: { ...sync, node_list: 'db1 db2' },
  });
  expect(lost).toMatchObject({ steps: ['set dataStatus of db2 to DISCONNECT'], then: 'look again' });
});
