import { describe, expect, it } from '@jest/globals';
import type { Facts, ReplicationUse, SettingLine } from '../../../../bootstrap/look/facts.ts';
import { formatMessage } from '../../../../bootstrap/messages/messages.ts';
import { listSettingTooLowFindings } from '../../../../bootstrap/preflight/findings/settings/setting-use.ts';
import { aContext, aFile, aSpec } from '../pretend-hosts.ts';

const slot = (name: string, more = {}) => ({ name, logical: false, inUse: false, ...more });

type Given = {
  settings?: object;
  use?: Partial<ReplicationUse>;
  version?: number;
  settingLines?: readonly SettingLine[];
};

function found({ settings = {}, use = {}, version = 15, settingLines = [] }: Given) {
  const context = aContext(aSpec({ postgres: { ...aFile.postgres, settings } }));
  const replicationUse = { slots: [], receivers: [], origins: [], ...use };
  const facts = { hosts: { db1: { replicationUse, settingLines }, db2: {} } } as unknown as Facts;
  const at = { ...context, layout: { ...context.layout, version } };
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
    const given = { settings: { max_replication_slots: 3 }, use: { slots: [slot('a'), slot('b'), slot('c'), slot('d')] } };
    expect(found({ ...given, settingLines: [{ ...line, value: '5' }] })).toEqual([]);
    expect(found({ ...given, settingLines: [{ ...line, value: '2' }] })[0]?.says).toContain('(/data/postgresql.auto.conf line 3)');
  }); // prettier-ignore

  it('wal_level: replica is refused if there is a logical slot, and only then', () => {
    const use = { slots: [slot('node'), slot('subscriber', { logical: true })] };
    const [one, ...more] = found({ use });
    expect(one?.says).toContain('wal_level = replica (the default) is too low, because this server has logical replication slots: subscriber;'); // prettier-ignore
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

  it('for the origins of subscriptions has another name since PostgreSQL 18', () => {
    const given = { settings: { max_replication_slots: 3 }, use: { origins: ['a', 'b', 'c', 'd'] } };
    expect(found(given)[0]?.says).toContain('4 replication origins of subscriptions: a, b, c, d; PostgreSQL would not');
    expect(found({ ...given, version: 18 })).toEqual([]);
    const settings = { max_active_replication_origins: 3 };
    expect(found({ ...given, settings, version: 18 })[0]?.says).toContain('max_active_replication_origins = 3');
  });
});
