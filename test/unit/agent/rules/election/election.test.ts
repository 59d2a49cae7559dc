// One round of an election: what this node publishes, what it notes, and when it decides.
import { describe, expect, it } from '@jest/globals';
import { holdElection } from '../../../../../agent/rules/election/election.ts';
import { describeStep as inWords } from '../../../../../agent/steps.ts';
import type { ClusterNode } from '../../../../../lib/pacemaker/cib/state.ts';
import type { ServerStatus } from '../../../../../lib/postgres/server/queries.ts';
import { aCall, aNode, anAnswer, aSnapshot, history } from '../../pretend-region.ts';

const own = '0000000003000000';
const lower = '0000000002000000';
const higher = '0000000004000000';
const later = '00000002-7000000000000000001';

type World = {
  readonly values?: Parameters<typeof aNode>[1];
  readonly peers: readonly ClusterNode[];
  readonly notes?: readonly string[];
  readonly answer?: Partial<ServerStatus>;
  readonly parameters?: Record<string, string>;
};

function hold({ values = {}, peers, notes = [], answer = {}, parameters = {} }: World) {
  const nodes = Object.fromEntries([aNode('db1', values), ...peers].map((node) => [node.name, node]));
  const snapshot = aSnapshot({ notes, remainingMs: 1000, cluster: { nodes, quorate: true, fencing: true } });
  const call = aCall({ node_list: Object.keys(nodes).join(' '), ...parameters });
  const { steps, then, because } = holdElection(anAnswer({ walReceiver: false, ...answer }), snapshot, call);
  expect(then).toBe('success');
  return {
    steps: steps.map(inWords),
    notes: steps.flatMap((step) => (step.do === 'write file' ? [step.content] : [])),
    because,
    all: steps,
  };
}

const peer = (xlogLoc: string | undefined, values = {}, name = 'db2') =>
  aNode(name, { history, ...(xlogLoc === undefined ? {} : { xlogLoc }), ...values }, { role: 'Unpromoted' });
const publish = [`set xlogLoc of db1 to ${own}`, `set history of db1 to ${history}`];
const published = { xlogLoc: own, history };
const note = `db1 ${own}\ndb2 ${lower}\n`;

describe('a round', () => {
  it('publishes position and timeline, and notes the positions of all that have one', () => {
    const found = hold({ peers: [peer(lower), aNode('db3')] });
    expect(found.steps).toEqual([...publish, 'write xlog_note.0']);
    expect(found.notes).toEqual([note]);
    expect(found.because).toEqual({ code: 'POSITIONS_CHANGED' });
  });

  it('deletes a comparison that is no longer held', () =>
    expect(hold({ values: { lineage: 'old' }, peers: [peer(lower)] }).steps[0]).toBe('delete lineage of db1'));

  it('counts the same positions', () => {
    const found = hold({ values: published, peers: [peer(lower)], notes: [note] });
    expect(found.steps).toEqual(['write xlog_note.1']);
    expect(found.because).toEqual({ code: 'COUNTING', round: 1, of: 3 });
  });

  it('starts the count again when a position changes', () => {
    const found = hold({ values: published, peers: [peer(lower)], notes: ['db1 1\n', 'db1 1\n'] });
    expect(found.steps).toEqual(['remove xlog_note.0', 'remove xlog_note.1', 'write xlog_note.0']);
    expect(found.because).toEqual({ code: 'POSITIONS_CHANGED' });
  });

  it('decides after xlog_check_count rounds with the same positions', () => {
    const found = hold({ values: published, peers: [peer(lower)], notes: [note, note, note] });
    expect(found.steps).toEqual(['set score of db1 to 1000', ...[0, 1, 2].map((n) => `remove xlog_note.${n}`)]);
    expect(found.because).toEqual({ code: 'ELECTED', position: own });
  });
});

describe('with election=published a round', () => {
  const parameters = { election: 'published' };

  it.each<[string, World, string]>([
    ['decides when every eligible node has published', { peers: [peer(lower)] }, 'ELECTED'],
    [
      'decides with a receiver that has brought nothing new',
      { values: published, peers: [peer(lower)], answer: { walReceiver: true } },
      'ELECTED',
    ],
    [
      'decides without a node that is offline',
      { peers: [aNode('db2', {}, { online: false, inMembership: false, expected: 'down' })] },
      'ELECTED',
    ],
    ['decides without a node that is out of date', { peers: [aNode('db2', { dataStatus: 'DISCONNECT' })] }, 'ELECTED'],
    ['counts while an eligible node has not published', { peers: [peer(undefined)] }, 'POSITIONS_CHANGED'],
    ['counts while WAL may still arrive', { peers: [peer(lower)], answer: { walReceiver: true } }, 'POSITIONS_CHANGED'],
  ])('%s', (_, world, code) => expect(hold({ ...world, parameters }).because?.code).toBe(code));
});

describe('the furthest position', () => {
  const world = { values: published, parameters: { election: 'published' } };
  const outvoted = { code: 'OUTVOTED', position: own, best: higher };

  it('of another node rules this one out, and the rounds start again', () => {
    const found = hold({ ...world, peers: [peer(higher)], notes: ['old'] });
    expect(found.steps).toEqual(['set dataStatus of db1 to DISCONNECT', 'remove xlog_note.0', 'write xlog_note.0']);
    expect(found.all[0]).toMatchObject({ must: true });
    expect(found.because).toEqual(outvoted);
  });

  it('of another node leaves the record of a voter as it is', () => {
    const parameters = { ...world.parameters, rep_mode: 'sync', synchronous_standbys: '1' };
    const found = hold({ ...world, parameters, peers: [peer(higher)], notes: ['old'] });
    expect(found).toMatchObject({ steps: ['remove xlog_note.0'], because: outvoted });
  });

  it('is that of the latest timeline', () => {
    const onLater = { ...world, values: { xlogLoc: own, history: later }, answer: { timeline: 2 } };
    expect(hold({ ...onLater, peers: [peer(higher)] }).because?.code).toBe('ELECTED');
  });

  it('is the highest one where a node has published no timeline, as with pgsql', () => {
    const onLater = { ...world, values: { xlogLoc: own, history: later }, answer: { timeline: 2 } };
    expect(hold({ ...onLater, peers: [peer(higher, { history: undefined })] }).because).toEqual(outvoted);
  });
});
