// What the agent decides about the slots of consumers.
import { describe, expect, it } from '@jest/globals';
import type { RuleArguments } from '../../../../agent/decision.ts';
import { fetchConsumerSlots } from '../../../../agent/rules/consumers/carry.ts';
import {
  enableSlotFailover,
  listOutdatedSlots,
  recordConsumerSlots,
} from '../../../../agent/rules/consumers/record.ts';
import { publishHandover } from '../../../../agent/rules/election/handover.ts';
import type { Snapshot } from '../../../../agent/snapshot.ts';
import { describeStep } from '../../../../agent/steps.ts';
import { changeNodeAttribute, type ClusterNode } from '../../../../lib/pacemaker/cib/state.ts';
import type { StoredSlot } from '../../../../lib/postgres/slots/stored.ts';
import { aCall, aNode, aPrimary, aSnapshot } from '../pretend-region.ts';

const aSlot = (name: string, changes: Partial<StoredSlot> = {}): StoredSlot => ({
  name,
  isLogical: true,
  isValid: true,
  holdsRows: true,
  restartLsn: 1n,
  confirmedLsn: 2n,
  isFailover: false,
  isSynced: false,
  isOfPrimary: false,
  ...changes,
});

function see(db1: ClusterNode, db2: ClusterNode, changes: Partial<Snapshot> = {}): RuleArguments {
  const cluster = { nodes: { db1, db2 }, quorate: true, fencing: true };
  return { snapshot: aSnapshot({ cluster, ...changes }), call: aCall({ replication_slot_name: 'ha' }) };
}

const watched = { walSources: 'db1 db2' };

describe('the record of a primary', () => {
  const record = (...seen: Parameters<typeof see>) => recordConsumerSlots(see(...seen)).steps.map(describeStep);

  it('has neither the slots of cfha nor an invalid one', () => {
    const physical = ['barman', 'ha_db2', 'cfha_global'].map((name) => aSlot(name, { isLogical: false }));
    const slots = [aSlot('cdc'), aSlot('overrun', { isValid: false }), ...physical];
    expect(record(aNode('db1'), aNode('db2'), { slots })).toEqual(['set consumerSlots of db1 to barman:physical cdc']);
  });

  it('gets a slot that is newer than the last monitor at the demotion', () => {
    const stopped = { slots: [aSlot('cdc')], cleanShutdown: true, shutdownAt: 16n };
    const { snapshot, call } = see(aNode('db1', { dataStatus: 'LATEST' }), aNode('db2'), stopped);
    expect(publishHandover(snapshot, call).map(describeStep)).toContain('set consumerSlots of db1 to cdc');
  });

  it('adds a missing logical slot to earlier losses, and creates a missing physical one', () => {
    const former = aNode('db2', { consumerSlots: "barman:physical cdc x';drop", lostSlots: 'earlier' });
    expect(record(aNode('db1', watched), former)).toEqual([
      'create slot barman',
      'set lostSlots of db1 to cdc earlier',
      'set consumerSlots of db1 to barman:physical',
    ]);
  });

  it('keeps a loss after the consumer has created its slot again, and only then replaces the former record', () => {
    const own = aNode('db1', { lostSlots: 'cdc', consumerSlots: 'cdc' });
    const former = aNode('db2', { consumerSlots: 'cdc' });
    expect(record(own, former, { slots: [aSlot('cdc')] })).toEqual(['delete consumerSlots of db2']);
  });
});

describe('a promotion', () => {
  const demoted = {
    status: 'HS:alone',
    score: '-INFINITY',
    dataStatus: 'LATEST',
    handover: '0000000003000000',
    consumerSlots: 'cdc',
  };
  const failed = { slotFetch: { state: 'failed', because: 'no answer' } } as const;

  it('fetches the slots only from a primary that has shut down cleanly', () => {
    const steps = fetchConsumerSlots(see(aNode('db1', watched), aNode('db2', demoted)))?.steps;
    expect(steps).toEqual([{ do: 'fetch slots', from: 'db2', names: ['cdc'], limitMs: 2000 }]);
    const crashed = aNode('db2', { dataStatus: 'LATEST', consumerSlots: 'cdc' });
    expect(fetchConsumerSlots(see(aNode('db1', watched), crashed))).toBeUndefined();
  });

  it('continues without them, unless it is a switchover', () => {
    expect(fetchConsumerSlots(see(aNode('db1', watched), aNode('db2', demoted), failed))).toBeUndefined();
    const mark = { lifetime: 'forever', name: 'cfha-switchover-by', value: '1:2' } as const;
    const refusal = fetchConsumerSlots(
      see(aNode('db1', watched), changeNodeAttribute(aNode('db2', demoted), mark), failed),
    );
    expect(refusal).toMatchObject({ then: 'generic', because: { code: 'SLOTS_NOT_CARRIED' } });
    expect(refusal?.steps.map(describeStep)).toContain('set score of db2 to 1000');
  });
});

describe('a former primary', () => {
  const marked = { isOfPrimary: true };
  const slots = [
    aSlot('carried', marked),
    aSlot('lost', marked),
    aSlot('own'),
    aSlot('copy', { ...marked, isSynced: true }),
  ];
  const primary = aNode('db2', { status: 'PRI', consumerSlots: 'carried copy own' }, { role: 'Promoted' });

  it('drops its slots, but none that a standby has for itself', () =>
    expect(listOutdatedSlots(see(aNode('db1', watched), primary, { slots }))).toEqual(['carried', 'lost']));

  it('without a watcher drops only those that the new primary has', () =>
    expect(listOutdatedSlots(see(aNode('db1'), primary, { slots }))).toEqual(['carried']));

  it('keeps them until the promotion is complete', () => {
    const promoting = aNode('db2', { status: 'HS:alone' }, { role: 'Promoted' });
    expect(listOutdatedSlots(see(aNode('db1', watched), promoting, { slots }))).toEqual([]);
  });
});

describe('the option failover', () => {
  const slots = [aSlot('free'), aSlot('read'), aSlot('has', { isFailover: true })];
  const context = see(aNode('db1'), aNode('db2'), { slots });
  const free = { strayLogicalSlots: ['free', 'has'] };

  it('is set for a free slot, if standbys synchronise slots', () => {
    const logicalSlots = { awaited: '', active: [], failover: ['has'], own: [] };
    expect(enableSlotFailover(aPrimary({ ...free, logicalSlots }), context).map(describeStep)).toEqual([
      'enable slot failover free',
    ]);
    expect(enableSlotFailover(aPrimary(free), context)).toEqual([]);
  });
});
