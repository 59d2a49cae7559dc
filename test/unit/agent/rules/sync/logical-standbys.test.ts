// The standbys that logical replication waits for: no subscriber may have rows that the next primary lacks, and none
// may wait for ever.
import { describe, expect, it } from '@jest/globals';
import { runAction } from '../../../../../agent/loop.ts';
import type { Action } from '../../../../../agent/decide.ts';
import type { Snapshot } from '../../../../../agent/snapshot.ts';
import type { ClusterNode } from '../../../../../lib/pacemaker/cib/state.ts';
import type { LogicalSlotStatus, ServerStatus } from '../../../../../lib/postgres/server/queries.ts';
import {
  aCall,
  aNode,
  aPrimary,
  aSnapshot,
  anAnswer,
  history,
  PretendRegion,
  streaming,
} from '../../pretend-region.ts';

const point = '0000000003000000';
const wanted = { logical_slots: 'synchronised', replication_slot_name: 'ha' };
const postmaster = { pid: 4711, status: 'ready' } as const;
const db1 = aNode('db1', {
  status: 'PRI',
  dataStatus: 'LATEST',
  timeline: history,
  score: '1000',
  logicalSlots: 'feed',
});
const slots: LogicalSlotStatus = { awaited: '', active: ['ha_db2'], failover: ['feed'], own: ['feed'] };
const isHeld: LogicalSlotStatus = { ...slots, awaited: 'ha_db2' };

type World = {
  readonly db2?: ClusterNode;
  readonly logicalWait?: readonly string[];
  readonly answer?: Partial<ServerStatus>;
  readonly parameters?: Record<string, string>;
  readonly more?: Partial<Snapshot>;
};

function aRegion({ db2 = aNode('db2'), logicalWait = [], answer, more }: World): PretendRegion {
  const found = aPrimary({ physicalSlots: ['ha_db2'], logicalSlots: slots, ...answer });
  return new PretendRegion(
    aSnapshot({
      postmaster,
      session: { answer: found },
      logicalWait,
      cluster: { nodes: { db1, db2 }, quorate: true, fencing: true },
      ...more,
    }),
  );
}

/** The steps of a monitor of db1, the primary, and its last reason. */
async function watch(world: World, action: Action = 'monitor') {
  const region = aRegion(world);
  const { because } = await runAction(action, aCall({ ...wanted, ...world.parameters }), region);
  return { story: region.story, code: because?.code, waits: region.now.logicalWait };
}

const loading = ['include in configuration logical_wait.conf', 'reload server'];
const waiting = ['write logical_wait.conf', ...loading];
const promotable = ['set dataStatus of db2 to STREAMING|ASYNC', 'set status of db2 to HS:async'];

describe('a standby that returns', () => {
  const db2 = aNode('db2', { dataStatus: 'DISCONNECT' });

  it('is promotable after logical replication waits for it and it has all earlier WAL', async () =>
    expect(await watch({ db2 })).toEqual({
      story: [...waiting, `set syncPoint of db2 to ${point}`, ...promotable],
      code: undefined,
      waits: ['ha_db2'],
    }));

  it('is not promotable while it lacks earlier WAL', async () => {
    const behind = { senders: [{ ...streaming, flushed: 0x2ffffffn }] };
    const { story, code } = await watch({ db2, answer: behind });
    expect(story).toEqual([...waiting, `set syncPoint of db2 to ${point}`]);
    expect(code).toBe('SETTLING');
  });

  it('is synchronous only after the same wait', async () => {
    const { story } = await watch({ db2, parameters: { rep_mode: 'sync' } });
    expect(story.slice(0, 5)).toEqual([
      ...waiting,
      'set dataStatus of db2 to STREAMING|ASYNC',
      'set status of db2 to HS:async',
    ]);
    expect(story).toContain('set dataStatus of db2 to STREAMING|SYNC');
  });

  it('without its slot is not waited for, because that wait would not end', async () => {
    const { story, waits } = await watch({ db2, answer: { logicalSlots: { ...slots, active: [] } } });
    expect(story).toEqual(promotable);
    expect(waits).toEqual([]);
  });

  it('is promotable where an administrator has placed the setting elsewhere, which is reported', async () => {
    const settings = { synchronized_standby_slots: { value: 'x', file: '/data/postgresql.auto.conf', line: 3 } };
    const more: Partial<Snapshot> = { configured: { settings, limits: undefined } };
    const { story, code } = await watch({ db2, more, answer: { logicalSlots: { ...slots, awaited: 'x' } } });
    expect(story).toEqual(promotable);
    expect(code).toBe('SETTINGS_OVERRULED');
  });

  it('needs none of this by default', async () => {
    const { story } = await watch({
      db2,
      parameters: { logical_slots: 'keep' },
      answer: { logicalSlots: undefined } as never,
    });
    expect(story).toEqual(promotable);
  });
});

describe('a standby that is lost', () => {
  const before = { dataStatus: 'STREAMING|ASYNC', status: 'HS:async' };
  const gone = { logicalWait: ['ha_db2'], answer: { senders: [], logicalSlots: { ...isHeld, active: [] } } };
  const lost = { online: false, inMembership: false, expected: 'member' } as const;

  it('is waited for until its node is fenced', async () => {
    const { story, code, waits } = await watch({ db2: aNode('db2', before, lost), ...gone });
    expect(story).toEqual(['set dataStatus of db2 to DISCONNECT']);
    expect(code).toBe('LOGICAL_WAIT');
    expect(waits).toEqual(['ha_db2']);
  });

  it('is not waited for any more after that, even if PostgreSQL has not noticed its end', async () => {
    const db2 = aNode('db2', before, { ...lost, expected: 'down' });
    const { story, waits } = await watch({ db2, ...gone, answer: { logicalSlots: isHeld } });
    expect(story).toEqual(['set dataStatus of db2 to DISCONNECT', ...waiting]);
    expect(waits).toEqual([]);
  });

  it('is not waited for if its node is a member and has the record', async () => {
    const { story } = await watch({ db2: aNode('db2', before), ...gone });
    expect(story).toEqual(['set dataStatus of db2 to DISCONNECT', ...waiting]);
  });

  it('is waited for without quorum', async () => {
    const cluster = { nodes: { db1, db2: aNode('db2', before) }, quorate: false, fencing: true };
    expect((await watch({ ...gone, more: { cluster } })).code).toBe('LOGICAL_WAIT');
  });

  it('is not waited for where the administrator needs no proof', async () => {
    const db2 = aNode('db2', before, lost);
    expect((await watch({ db2, ...gone, parameters: { go_alone: 'unproven' } })).waits).toEqual([]);
  });
});

it('logical replication does not wait for a node that has left node_list', async () =>
  expect(
    (
      await watch({
        db2: aNode('db2', { dataStatus: 'STREAMING|ASYNC', status: 'HS:async' }),
        logicalWait: ['ha_db2', 'ha_db9'],
      })
    ).waits,
  ).toEqual(['ha_db2']));

it('a file that the server has not read is read by the next monitor', async () => {
  const db2 = aNode('db2', { dataStatus: 'STREAMING|ASYNC', status: 'HS:async' });
  expect((await watch({ db2, logicalWait: ['ha_db2'] })).story).toEqual(loading);
});

describe('the names of the slots', () => {
  const db2 = aNode('db2', { dataStatus: 'STREAMING|ASYNC', status: 'HS:async' });

  it('are recorded by the primary when they change, without names that PostgreSQL does not have', async () => {
    const answer = { logicalSlots: { ...isHeld, failover: ['new', 'feed', 'x y'] } };
    const { story } = await watch({ db2, logicalWait: ['ha_db2'], answer });
    expect(story).toEqual(['set logicalSlots of db1 to feed new']);
  });

  it('pass to the next primary, which reports those that it lacks', async () => {
    const former = aNode('db2', { dataStatus: 'DISCONNECT', logicalSlots: 'feed other' });
    const cluster = { nodes: { db1, db2: former }, quorate: true, fencing: true };
    const region = aRegion({ more: { cluster } });
    const { because } = await runAction('promote', aCall(wanted), region);
    expect(because).toEqual({ code: 'CHANGES_MISSED', names: 'other' });
    expect(region.story).toContain('delete logicalSlots of db2');
  });

  it('are not reported as lost by a next primary that has them all', async () => {
    const former = aNode('db2', { dataStatus: 'DISCONNECT', logicalSlots: 'feed' });
    const region = aRegion({ more: { cluster: { nodes: { db1, db2: former }, quorate: true, fencing: true } } });
    expect(await runAction('promote', aCall(wanted), region)).toEqual({ exit: 'success' });
  });

  it('are dropped by a node whose record was overridden, because their subscribers may be ahead', async () => {
    const cluster = {
      nodes: { db1: aNode('db1', { dataStatus: 'LATEST', status: 'PRI', acceptLoss: 'all' }) },
      quorate: true,
      fencing: true,
    };
    const region = aRegion({ more: { cluster } });
    const { because } = await runAction('promote', aCall(wanted), region);
    expect(because).toEqual({ code: 'CHANGES_MISSED', names: 'feed' });
    expect(region.story.join()).toMatch(/drop[^,]* feed.*delete acceptLoss/);
  });
});

describe('a slot that a former primary has left', () => {
  const own = { awaited: '', active: [], failover: ['feed'], own: ['feed', 'other'] };
  const strays = anAnswer({ strayLogicalSlots: ['other'], logicalSlots: own });
  const dropped = async (action: Action, primary: ClusterNode, parameters: Record<string, string> = wanted) => {
    const cluster = { nodes: { db1: aNode('db1'), db2: primary }, quorate: true, fencing: true };
    const region = new PretendRegion(
      aSnapshot({ postmaster, standbySignal: true, session: { answer: strays }, cluster }),
    );
    await runAction(action, aCall(parameters), region);
    return region.story.filter((line) => line.startsWith('drop slot'));
  };
  const promoted = aNode('db2', { logicalSlots: 'feed' }, { role: 'Promoted' });

  it('is dropped if the primary has one of that name, even if a subscriber still reads it', async () =>
    expect(await dropped('monitor', promoted)).toEqual(['drop slot feed']));

  it('is recorded in a transient attribute once it is synchronised, so that the standby’s CIB keeps its version', async () => {
    const cluster = { nodes: { db1: aNode('db1'), db2: promoted }, quorate: true, fencing: true };
    const answer = anAnswer({ logicalSlots: { ...own, own: [] } });
    const region = new PretendRegion(aSnapshot({ postmaster, standbySignal: true, session: { answer }, cluster }));
    await runAction('monitor', aCall(wanted), region);
    expect(region.story).toEqual(['set synchronisedSlots of db1 to feed']);
  });

  it('stays while no primary has one: it is the only record of its subscriber’s position', async () => {
    expect(await dropped('monitor', aNode('db2', {}, { role: 'Promoted' }))).toEqual([]);
    expect(await dropped('start', aNode('db2', { logicalSlots: 'feed' }))).toEqual([]);
    expect(await dropped('start', aNode('db2'), { logical_slots: 'drop' })).toEqual([]);
  });
});
