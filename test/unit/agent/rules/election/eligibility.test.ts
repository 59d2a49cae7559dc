// Whether this node may be promoted: by its record, its timeline, the voters that are present, and the last handover.
import { describe, expect, it } from '@jest/globals';
import type { RuleArguments } from '../../../../../agent/decision.ts';
import {
  findIneligibility,
  findMissingDemotionWal,
  findMissingNodesReason,
} from '../../../../../agent/rules/election/eligibility.ts';
import { formatPublishedHistory } from '../../../../../agent/rules/election/wal-completeness.ts';
import type { Snapshot } from '../../../../../agent/snapshot.ts';
import type { ClusterNode } from '../../../../../lib/pacemaker/cib/state.ts';
import type { ServerStatus } from '../../../../../lib/postgres/server/queries.ts';
import { aCall, aNode, anAnswer, aSnapshot, history } from '../../pretend-region.ts';

const three = { rep_mode: 'sync', node_list: 'db1 db2 db3' };
const counted = { ...three, synchronous_standbys: '1' };
const position = '0000000003000000';

function aContext(
  nodes: readonly ClusterNode[],
  parameters: Record<string, string> = counted,
  more: Partial<Snapshot> = {},
): RuleArguments {
  const cluster = { nodes: Object.fromEntries(nodes.map((node) => [node.name, node])), quorate: true, fencing: true };
  return { snapshot: aSnapshot({ cluster, ...more }), call: aCall(parameters) };
}

/** Both members have the same WAL, which outranks every record. */
function complete(nodes: readonly [ClusterNode, ClusterNode], parameters: Record<string, string>): RuleArguments {
  const own = { lineage: { systemId: '7', timeline: 1, end: 5n, ancestors: [] }, sum: 'ab' };
  const [db1, db2] = nodes;
  const publishing = {
    ...db2,
    attributes: { ...db2.attributes, reboot: { 'pg-lineage': formatPublishedHistory(own) } },
  };
  return aContext([db1, publishing], parameters, { comparison: { ...own, sums: { db2: 'ab' } } });
}

describe('a node takes no part in an election', () => {
  const foreign = aNode('db2', { timeline: '00000001-8' });
  const later = aNode('db2', { timeline: '00000002-7000000000000000001' });
  const reason = (db1: ClusterNode, db2 = aNode('db2')) => findIneligibility(anAnswer(), aContext([db1, db2], three));

  it('that is recorded as out of date', () =>
    expect(reason(aNode('db1', { dataStatus: 'DISCONNECT' }))).toEqual({
      code: 'OUT_OF_DATE',
      dataStatus: 'DISCONNECT',
    }));

  it('whose data are of another system, whatever an administrator accepts', () => {
    expect(reason(aNode('db1'), foreign)).toMatchObject({ code: 'FOREIGN_SYSTEM' });
    expect(reason(aNode('db1', { acceptLoss: 'all' }), foreign)).toMatchObject({ code: 'FOREIGN_SYSTEM' });
  });

  it('whose timeline is behind, unless an administrator accepts the loss', () => {
    expect(reason(aNode('db1'), later)).toMatchObject({ code: 'BEHIND_TIMELINE' });
    expect(reason(aNode('db1', { acceptLoss: 'all' }), later)).toBeUndefined();
  });
});

describe('an election with synchronous_standbys', () => {
  const present = { xlogLoc: position, history };
  const voter = (name: string, values = {}) => aNode(name, { dataStatus: 'STREAMING|QUORUM', ...values });
  const missing = (nodes: readonly ClusterNode[], parameters: Record<string, string> = counted) =>
    findMissingNodesReason(aContext(nodes, parameters));
  const waitsFor = (nodes: string) => ({ code: 'VOTERS_MISSING', nodes });

  it('of two voters and one confirmation waits for both', () => {
    expect(missing([voter('db1'), voter('db2')])).toEqual(waitsFor('db2'));
    expect(missing([voter('db1'), voter('db2', present)])).toBeUndefined();
  });

  it('of three voters and two confirmations needs two', () => {
    const two = { ...counted, synchronous_standbys: '2' };
    expect(missing([voter('db1'), voter('db2', present), voter('db3')], two)).toBeUndefined();
    expect(missing([voter('db1'), voter('db2'), voter('db3')], two)).toEqual(waitsFor('db2 db3'));
  });

  it('of three voters and one confirmation waits for all', () =>
    expect(missing([voter('db1'), voter('db2', present), voter('db3')])).toEqual(waitsFor('db3')));

  it('waits for no voter if the last primary is present', () => {
    const out = aNode('db1', { dataStatus: 'DISCONNECT' });
    const last = (values = {}) => aNode('db2', { dataStatus: 'LATEST', ...values });
    expect(missing([out, last(present), voter('db3')])).toBeUndefined();
    expect(missing([out, last(), voter('db3')])).toEqual(waitsFor('db3'));
    expect(missing([aNode('db1', { dataStatus: 'LATEST' }), voter('db2'), voter('db3')])).toBeUndefined();
  });

  it('waits for a node whose promotion has started, whatever the records are', () => {
    const nodes = [aNode('db1', { dataStatus: 'LATEST' }), voter('db2', { ...present, promoting: 'yes' })];
    expect(missing(nodes)).toEqual(waitsFor('db2'));
    expect(missing([aNode('db1', { dataStatus: 'LATEST', acceptLoss: 'all' }), ...nodes.slice(1)])).toBeUndefined();
    expect(missing(nodes, three)).toBeUndefined();
  });

  it('waits for no node where this node has the WAL of all', () => {
    const nodes = [voter('db1'), voter('db2', { promoting: 'yes' })] as const;
    const pair = { ...counted, node_list: 'db1 db2' };
    expect(findMissingNodesReason(complete([nodes[0], nodes[1]], pair))).toBeUndefined();
    expect(findMissingNodesReason(aContext(nodes, pair))).toEqual(waitsFor('db2'));
  });
});

describe('the last handover', () => {
  const lower = '0000000002000000';
  const peer = (name: string, handover: string, changes: Partial<ClusterNode> = {}) =>
    aNode(name, { handover }, changes);
  const find = (answer: Partial<ServerStatus>, nodes: readonly ClusterNode[], own = {}) =>
    findMissingDemotionWal(
      anAnswer({ received: undefined, replayed: undefined, ...answer }),
      aContext([aNode('db1', own), ...nodes]),
    );
  const one = [peer('db2', position)];

  it('is the furthest of all online peers', () => {
    const found = { node: 'db2', at: position };
    expect(find({}, [peer('db2', position), peer('db3', lower)])).toEqual(found);
    expect(find({}, [peer('db3', lower), peer('db2', position)])).toEqual(found);
    expect(find({}, [peer('db2', lower), peer('db3', position)])).toEqual({ node: 'db3', at: position });
    expect(find({}, [peer('db2', lower), peer('db3', position, { online: false })])).toEqual({
      node: 'db2',
      at: lower,
    });
    expect(find({}, [aNode('db2')])).toBeUndefined();
  });

  it.each<[string, Partial<ServerStatus>, boolean]>([
    ['replayed beyond its start', { replayed: 0x3000001n }, true],
    ['replayed up to its start', { replayed: 0x3000000n }, false],
    ['received beyond its start', { received: 0x3000001n }, true],
    ['received up to its start', { received: 0x3000000n }, false],
    ['received up to its start, within a page', { received: 0x2ffffffn }, false],
    ['received up to the end of a page', { received: 0x3002000n }, false],
    ['neither received nor replayed', {}, false],
  ])('is there if it is %s: %j', (_, answer, isThere) => expect(find(answer, one) === undefined).toBe(isThere));

  it('is there within a page that has its start', () => {
    const inPage = [peer('db2', '0000000003000028')];
    expect(find({ received: 0x3000028n }, inPage)).toBeDefined();
    expect(find({ received: 0x3000029n }, inPage)).toBeUndefined();
  });

  it('may be given up for the accepted bytes, or for any number if the position is unknown', () => {
    const replayed = 0x2fffff0n;
    expect(find({ replayed }, one, { acceptLoss: '16' })).toBeUndefined();
    expect(find({ replayed }, one, { acceptLoss: '15' })).toBeDefined();
    expect(find({ replayed: 0x3000000n }, one, { acceptLoss: '0' })).toBeUndefined();
    expect(find({}, one, { acceptLoss: 'all' })).toBeUndefined();
    expect(find({}, one, { acceptLoss: '999999999' })).toBeDefined();
  });
});
