import { describe, expect, it } from '@jest/globals';
import type { Facts } from '../../../../bootstrap/look/facts.ts';
import type { SettingLine } from '../../../../bootstrap/server/facts.ts';
import { formatMessage } from '../../../../region/messages.ts';
import { listSettingTooLowFindings } from '../../../../bootstrap/preflight/findings/settings/setting-use.ts';
import { aContext, aFile, aSpec } from '../pretend-hosts.ts';
import type { ServerUse } from '../../../../bootstrap/server/setting-changes/server-use.ts';

const slot = (name: string, more = {}) => ({ name, logical: false, inUse: false, ...more });

type Given = {
  settings?: object;
  use?: Partial<ServerUse>;
  state?: 'ours' | 'foreign';
  version?: number;
  settingLines?: readonly SettingLine[];
};

function found({ settings = {}, use = {}, version = 15, settingLines = [], state = 'ours' }: Given) {
  const context = aContext(aSpec({ postgres: { ...aFile.postgres, settings } }));
  const replicationUse = { slots: [], receivers: [], origins: [], ...use };
  const facts = { hosts: { db1: { replicationUse, settingLines, data: { state } }, db2: {} } } as unknown as Facts;
  const at = { ...context, adoption: 'adopt' as const, layout: { ...context.layout, version } };
  return listSettingTooLowFindings(at, facts, (path) => `${path}: line 9`).map(formatMessage);
}

describe('a limit of the region file', () => {
  it('that is lower than the number of replication slots is refused, with a slot that can be dropped', () => {
    const slots = [slot('db2', { inUse: true }), slot('old'), slot('other'), slot('s4')];
    expect(found({ settings: { max_replication_slots: 3 }, use: { slots } })).toEqual([
      {
        says: 'db1: max_replication_slots = 3 (postgres.settings.max_replication_slots: line 9) is too low, because this server has 4 replication slots: db2, old, other, s4; PostgreSQL would not start again',
        todo: `Set max_replication_slots in postgres.settings to 4, or drop a slot that no receiver needs any more: psql -c "SELECT pg_drop_replication_slot('old')".`,
      },
    ]);
    expect(found({ settings: { max_replication_slots: 4 }, use: { slots } })).toEqual([]);
  });

  it('that is no longer in the region file is compared with the default of cfha', () => {
    const slots = Array.from({ length: 11 }, (_, i) => slot(`s${String(i)}`, { inUse: true }));
    const [one, ...more] = found({ use: { slots } });
    expect(one?.says).toContain('max_replication_slots = 10 (the default) is too low');
    expect(one?.todo).toBe('Set max_replication_slots in postgres.settings to 11.');
    expect(more).toEqual([]);
  });

  it('that a later line of an administrator replaces is not compared', () => {
    const line = { file: '/data/postgresql.auto.conf', line: 3, name: 'max_replication_slots', error: '', last: true };
    const given = {
      settings: { max_replication_slots: 3 },
      use: { slots: [slot('a'), slot('b'), slot('c'), slot('d')] },
    };
    expect(found({ ...given, settingLines: [{ ...line, value: '5' }] })).toEqual([]);
    expect(found({ ...given, settingLines: [{ ...line, value: '2' }] })[0]?.says).toContain(
      '(/data/postgresql.auto.conf line 3)',
    );
  });

  it('wal_level: replica is refused if there is a logical slot, and only then', () => {
    const use = { slots: [slot('node'), slot('subscriber', { logical: true })] };
    const [one, ...more] = found({ use });
    expect(one?.says).toContain(
      'wal_level = replica (the default) is too low, because this server has logical replication slots: subscriber;',
    );
    expect(more).toEqual([]);
    expect(found({ settings: { wal_level: 'logical' }, use })).toEqual([]);
    expect(found({ use: { slots: [slot('node')] } })).toEqual([]);
  });

  it('max_wal_senders that is lower than the number of receivers is refused', () => {
    const use = { receivers: ['db2', 'a', 'b', 'c', 'd', 'e'] };
    expect(found({ settings: { max_wal_senders: 5 }, use })).toMatchObject([
      {
        says: expect.stringContaining(
          '6 connected receivers: db2, a, b, c, d, e; some receivers could not connect again',
        ),
      },
    ]);
    expect(found({ settings: { max_wal_senders: 6 }, use })).toEqual([]);
  });

  it('replaces a line of postgresql.conf in an adoption', () => {
    const line = { file: '/data/postgresql.conf', line: 3, name: 'wal_level', value: 'logical', error: '', last: true };
    const use = { slots: [slot('cdc', { logical: true })] };
    expect(found({ use, settingLines: [line], state: 'foreign' })[0]?.says).toContain('wal_level = replica');
  });

  it('for the WAL of slots is refused if it is new, and a slot retains more', () => {
    const use = { slots: [slot('cdc', { retainedBytes: 4.2 * 2 ** 30 })], segmentBytes: 2 ** 24 };
    expect(found({ use })[0]?.says).toContain(
      '4GB (the default) is too low, because this server has the slot cdc, which retains 4.2 GB',
    );
    for (const settings of [{ max_slot_wal_keep_size: -1 }, { max_slot_wal_keep_size: 5000 }, { wal_keep_size: '5GB' }])
      expect(found({ use, settings })).toEqual([]);
    expect(found({ use: { ...use, limits: { max_slot_wal_keep_size: '4096', wal_keep_size: '1024' } } })).toEqual([]);
  });

  it.each<[string, Partial<ServerUse>, number | string, number | string]>([
    ['max_prepared_transactions', { prepared: 2 }, 1, 2],
    ['max_connections', { connections: 150 }, 149, 150],
    ['max_worker_processes', { workers: 9 }, 8, 9],
    ['max_logical_replication_workers', { subscriptions: 5 }, 4, 5],
    ['min_wal_size', { segmentBytes: 2 ** 26 }, '127MB', '128MB'],
    ['idle_replication_slot_timeout', { slots: [slot('old', { idleSeconds: 4000 })] }, '1h', '2h'],
  ])('%s is refused below the present use', (name, use, tooLow, enough) => {
    expect(found({ use, settings: { [name]: tooLow } })[0]?.says).toContain(`${name} = ${tooLow}`);
    expect(found({ use, settings: { [name]: enough } })).toEqual([]);
  });

  it('for the origins of subscriptions has another name since PostgreSQL 18', () => {
    const given = { settings: { max_replication_slots: 3 }, use: { origins: ['a', 'b', 'c', 'd'] } };
    expect(found(given)[0]?.says).toContain('4 replication origins of subscriptions: a, b, c, d; PostgreSQL would not');
    expect(found({ ...given, version: 18 })).toEqual([]);
    const settings = { max_active_replication_origins: 3 };
    expect(found({ ...given, settings, version: 18 })[0]?.says).toContain('max_active_replication_origins = 3');
  });
});
