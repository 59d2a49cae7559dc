// A lost slot is created again and recorded, until its node streams again.
import { describe, expect, it } from '@jest/globals';
import { runAction } from '../../../../../agent/loop.ts';
import {
  createMissingSlots,
  dropLeftoverSlots,
  findSlotNameProblem,
  repairSlots,
} from '../../../../../agent/rules/sync/slots.ts';
import type { ServerStatus } from '../../../../../lib/postgres/server/queries.ts';
import type { Snapshot } from '../../../../../agent/snapshot.ts';
import {
  aCall,
  anAnswer,
  aNode,
  aPrimary,
  aSnapshot,
  history,
  PretendRegion,
  streaming,
} from '../../pretend-region.ts';

async function watch(answer: Partial<ServerStatus>, slot?: string, parameters = { replication_slot_name: 'ha' }) {
  const db1 = aNode('db1', { status: 'PRI', dataStatus: 'LATEST', timeline: history, score: '1000' });
  const db2 = aNode('db2', {
    ...(slot === undefined ? {} : { slot }),
    ...(answer.senders?.length === 0
      ? { dataStatus: 'DISCONNECT' }
      : { dataStatus: 'STREAMING|ASYNC', status: 'HS:async' }),
  });
  const session = { answer: aPrimary({ senders: [streaming], physicalSlots: ['ha_db2'], ...answer }) };
  const cluster = { nodes: { db1, db2 }, quorate: true, fencing: true };
  const region = new PretendRegion(aSnapshot({ postmaster: { pid: 4711, status: 'ready' }, session, cluster }));
  const { exit } = await runAction('monitor', aCall(parameters), region);
  expect(exit).toBe('promoted');
  return region.story.filter((line) => line.includes('slot'));
}

const lost = { senders: [], lostSlots: ['ha_db2'] };

describe('the slot of a standby', () => {
  it('costs a healthy monitor nothing', async () => expect(await watch({})).toEqual([]));

  it('that is lost is recorded first, then created again', async () => {
    expect(await watch(lost)).toEqual(['set slot of db2 to lost', 'renew slot ha_db2']);
  });

  it('that was dropped and not created yet is created by the next monitor', async () => {
    expect(await watch({ senders: [], physicalSlots: [] }, 'lost')).toEqual(['renew slot ha_db2']);
  });

  it('that was dropped by hand is recorded as missing and made, also while its node streams without it', async () => {
    expect(await watch({ senders: [], physicalSlots: [] })).toEqual([
      'set slot of db2 to missing',
      'create slot ha_db2',
    ]);
    expect(await watch({ senders: [], physicalSlots: [] }, 'missing')).toEqual(['create slot ha_db2']);
    expect(await watch({ physicalSlots: [] })).toEqual(['create slot ha_db2']);
    expect(await watch({}, 'missing')).toEqual(['delete slot of db2']);
  });

  it('is recorded until its node streams', async () => {
    expect(await watch({ senders: [] }, 'lost')).toEqual([]);
    expect(await watch({}, 'lost')).toEqual(['delete slot of db2']);
  });

  it('of another client stays, and so do all where no slots are configured', async () => {
    expect(await watch({ senders: [], lostSlots: ['backup'] })).toEqual([]);
    expect(await watch(lost, undefined, { replication_slot_name: '' })).toEqual([]);
  });
});

describe('a standby beside a primary', () => {
  type Room = Partial<Pick<Snapshot, 'walDisk'>>;

  async function watchStandby(answer: Partial<ServerStatus>, parameters: Record<string, string> = {}, room: Room = {}) {
    const db1 = aNode('db1', { dataStatus: 'STREAMING|ASYNC', status: 'HS:async', score: '100' });
    const db2 = aNode('db2', { status: 'PRI' }, { role: 'Promoted' });
    const cluster = { nodes: { db1, db2 }, quorate: true, fencing: true };
    const session = { answer: anAnswer(answer) };
    const seen = {
      postmaster: { pid: 4711, status: 'ready' },
      standbySignal: true,
      session,
      cluster,
      ...room,
    } as const;
    const region = new PretendRegion(aSnapshot(seen));
    const end = await runAction('monitor', aCall({ replication_slot_name: 'ha', ...parameters }), region);
    expect(end.exit).toBe('success');
    return { story: region.story.filter((line) => line.includes('slot')), because: end.because?.code };
  }
  const strays = { strayLogicalSlots: ['app'] };
  const GB = 1024 ** 3;

  it('drops the slots of other nodes that it had as a primary', async () => {
    const had = { physicalSlots: ['ha_db2', 'backup'] };
    expect(await watchStandby(had)).toEqual({ story: ['drop slot ha_db2'], because: undefined });
  });

  it('leaves logical slots as they are, as long as there is room', async () => {
    const plenty = { walDisk: { freeBytes: 50 * GB, bytes: 100 * GB } };
    expect(await watchStandby(strays)).toEqual({ story: [], because: undefined });
    expect(await watchStandby(strays, {}, plenty)).toEqual({ story: [], because: undefined });
  });

  it('drops logical slots, and says so, before they fill the disk, or where a parameter wants it', async () => {
    const dropped = { story: ['drop slot app'], because: 'LOGICAL_SLOTS_DROPPED' };
    expect(await watchStandby(strays, {}, { walDisk: { freeBytes: 9 * GB, bytes: 100 * GB } })).toEqual(dropped);
    expect(await watchStandby(strays, { logical_slots: 'drop' })).toEqual(dropped);
  });

  it('takes no text for the name of a slot', async () => {
    const odd = { strayLogicalSlots: ["x'; drop table t; --"] };
    expect((await watchStandby(odd, { logical_slots: 'drop' })).story).toEqual([]);
  });
});

describe('the slots of the other nodes', () => {
  const slots = { replication_slot_name: 'ha', node_list: 'db1 db2 db3' };

  it('are created where they are missing', () => {
    const missing = createMissingSlots(anAnswer({ physicalSlots: ['ha_db3'] }), aCall(slots));
    expect(missing).toEqual([{ do: 'create slot', name: 'ha_db2' }]);
    expect(createMissingSlots(undefined, aCall(slots))).toHaveLength(2);
  });

  it('are not recorded about an offline node, but an old record of it is deleted', () => {
    const repair = (slot: string | undefined, answer: Partial<ServerStatus>) => {
      const db2 = aNode('db2', slot === undefined ? {} : { slot }, { online: false });
      const snapshot = aSnapshot({ cluster: { nodes: { db2 }, quorate: true, fencing: true } });
      return repairSlots(
        aPrimary({ physicalSlots: ['ha_db2'], ...answer }),
        snapshot,
        aCall({ replication_slot_name: 'ha' }),
      );
    };
    expect(repair(undefined, lost)).toEqual([{ do: 'renew slot', name: 'ha_db2' }]);
    expect(repair('lost', {})).toEqual([{ do: 'set attribute', node: 'db2', key: 'slot', value: undefined }]);
  });

  it('keep their record while the node only catches up', async () => {
    expect(await watch({ senders: [{ ...streaming, state: 'CATCHUP' }] }, 'lost')).toEqual([]);
    expect(await watch({ senders: [{ ...streaming, applicationName: 'db3' }] }, 'lost')).toEqual([]);
  });
});

describe('logical slots on a standby', () => {
  const nodes = { db1: aNode('db1'), db2: aNode('db2', {}, { role: 'Promoted' }) };
  const drop = (freeBytes: number, parameters: Record<string, string> = {}) =>
    dropLeftoverSlots(anAnswer({ strayLogicalSlots: ['app'] }), {
      snapshot: aSnapshot({ walDisk: { freeBytes, bytes: 1000 }, cluster: { nodes, quorate: true, fencing: true } }),
      call: aCall(parameters),
    }).because;
  const dropped = { code: 'LOGICAL_SLOTS_DROPPED', names: 'app' };

  it('are dropped with less than a tenth of the disk free', () =>
    expect([drop(99), drop(100)]).toEqual([{ ...dropped, why: 'the disk is nearly full' }, undefined]));

  it('are dropped with logical_slots=drop on any disk', () =>
    expect(drop(1000, { logical_slots: 'drop' })).toEqual({ ...dropped, why: 'logical_slots=drop' }));
});

describe('the name of a slot', () => {
  const problem = (node_list: string, replication_slot_name = 'ha') =>
    findSlotNameProblem(aCall({ node_list, replication_slot_name }));
  const sixty = 'n'.repeat(60);

  it.each([
    ['of the same node twice', 'db1 db1'],
    ['of 63 bytes', `db1 ${sixty}`],
  ])('%s is accepted', (_, nodes) => expect(problem(nodes)).toBeUndefined());

  it.each([
    ['that another node has too', 'db-1 db.1', { node: 'db.1', why: 'ha_db_1 is the slot of db-1 too' }],
    ['of 64 bytes', `db1 ${sixty}n`, { node: `${sixty}n`, why: `ha_${sixty}n has 64 bytes, the limit is 63` }],
    [
      'with another letter',
      'db1 dbé',
      { node: 'dbé', why: 'ha_dbé may contain only lower-case letters, digits and _' },
    ],
  ])('%s is refused', (_, nodes, expected) => expect(problem(nodes)).toEqual(expected));

  it('is not examined without slots', () => expect(problem('db-1 db.1', '')).toBeUndefined());
});
