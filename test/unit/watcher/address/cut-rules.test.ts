import { describe, expect, it } from '@jest/globals';
import type { View } from '../../../../lib/pacemaker/cib/region-view.ts';
import {
  findCutStep,
  type CutFacts,
  type Replication,
  type Sight,
  type Testimony,
} from '../../../../watcher/act/address/cut-rules.ts';
import { between, chance, pick, seeded, type Random } from '../../../harness/random.ts';
import { aView, primary, standby } from '../../operate/roles/pretend-view.ts';

const testimony: Testimony = { sight: 'others', ageMs: 0, doubtAgeMs: Infinity };
const told = (changes: Partial<Testimony>) => ({ testimonies: new Map([['db2', { ...testimony, ...changes }]]) });
const replicating = (changes: Partial<Replication>) => ({
  replication: { missingBytes: 0, lonelyWrites: 0, dropInMs: 5000, ...changes },
});
const inRegion = (changes: Partial<View>) => ({ view: aView(changes) });
const facts: CutFacts = {
  ...inRegion({}),
  ...told({}),
  ...replicating({}),
  node: 'db1',
  cut: 'silent',
  cutMs: 10_000,
  isAddressManaged: true,
  isAddressRunning: true,
  isReplicationDown: true,
  sinceResignationMs: Infinity,
};
const demoting = { nodes: [primary('db1', { pendingOperation: 'demote' }), standby('db2')] };
const stuck = {
  cut: 'down',
  isAddressRunning: false,
  ...inRegion(demoting),
} as const;

describe('a primary that is cut off from its clients', () => {
  it.each<[string, string, Partial<CutFacts>]>([
    ['kill', 'at the limit', {}],
    ['kill', 'before it would drop its standby', { cutMs: 4000, ...replicating({ dropInMs: 3000 }) }],
    ['kill', 'without a carrier, if the standby has one', { cut: 'down', ...told({ sight: 'carrier' }) }],
    ['fence', 'if its last WAL cannot reach the standby', stuck],
    ['wait', 'if its last WAL takes another network', { ...stuck, isReplicationDown: false }],
    ['wait', 'during a switchover', { cut: 'down', ...inRegion(demoting) }],
    ['wait', 'before the limit', { cutMs: 9999 }],
    ['wait', 'if no third host tells the sides apart', told({ sight: 'carrier' })],
    ['wait', 'if the standby has only just returned', told({ doubtAgeMs: 9000 })],
    ['wait', 'if the answer is old', told({ ageMs: 3001 })],
    ['wait', 'if the standby has an older watcher', { testimonies: new Map() }],
    ['wait', 'if the standby lacks much WAL', replicating({ missingBytes: 20_000_000 })],
    ['wait', 'if the loss is unknown', replicating({ missingBytes: 'unknown' })],
    ['wait', 'while a client commits', replicating({ lonelyWrites: 3 })],
    ['wait', 'after it has just resigned', { sinceResignationMs: 60_000 }],
    ['wait', 'if the address is unmanaged', { isAddressManaged: false }],
    ['wait', 'on a standby', { node: 'db2' }],
  ])('%s %s', (step, _, changes) => {
    expect(findCutStep({ ...facts, ...changes }).do).toBe(step);
  });
});

/** Draws a true state, and derives what the primary would learn about it. */
function drawWorld(random: Random) {
  const isCutOff = chance(random, 0.7);
  const mode = pick(random, ['sync', 'async']);
  const current = `STREAMING|${mode.toUpperCase()}`;
  const standbys = ['db2', 'db3'].slice(0, between(random, 1, 2)).map((name) => ({
    name,
    isConnected: chance(random, 0.7),
    status: pick(random, [current, current, 'STREAMING|ASYNC', 'DISCONNECT']),
  }));
  const view = aView({
    parameters: { rep_mode: mode },
    quorate: chance(random, 0.9),
    maintenance: chance(random, 0.1),
    nodes: [
      primary('db1'),
      ...standbys.map(({ name, status }) => standby(name, { attributes: { 'pg-data-status': status } })),
    ],
  });
  const ofConnected: Sight = isCutOff ? 'others' : 'primary';
  const see = (isConnected: boolean): Sight => (isConnected ? ofConnected : pick(random, ['nothing', 'carrier']));
  const testimonies = new Map(
    standbys.map(({ name, isConnected }) => [name, { ...testimony, sight: see(isConnected) }]),
  );
  const promotable = standbys.filter(({ status }) => status === current);
  const hasSuccessor = promotable.length > 0 && promotable.every(({ isConnected }) => isConnected);
  return {
    helps: isCutOff && hasSuccessor && view.quorate && !view.maintenance,
    seen: {
      ...facts,
      view,
      testimonies,
      cutMs: between(random, 0, 20_000),
      ...replicating({ dropInMs: between(random, 0, 15_000) }),
    },
  };
}

it('replaces a primary in 5000 seeded regions if that helps and the cut lasts, and never otherwise', () => {
  const results = Array.from({ length: 5000 }, (_, seed) => {
    const { helps, seen } = drawWorld(seeded(seed));
    return { seed, helps, cutMs: seen.cutMs, acts: findCutStep(seen).do !== 'wait' };
  });
  expect(results.filter(({ acts, helps, cutMs }) => acts && (!helps || cutMs < 4000))).toEqual([]);
  expect(results.filter(({ acts, helps, cutMs }) => !acts && helps && cutMs >= 10_000)).toEqual([]);
  expect(results.filter(({ acts }) => acts).length).toBeGreaterThan(500);
});
