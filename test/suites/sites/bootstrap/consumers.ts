// Consumers of changes miss nothing in a pair's switchover. After a failover the status names them.
import assert from 'node:assert/strict';
import { ensureInstallation } from '../../../harness/postgres/installations.ts';
import { startConsumers, type Consumers } from '../../../harness/region/consumers.ts';
import { passwords, untilServing, untilStandby, type Pair, type SiteNode } from '../../../harness/sites/pair.ts';
import { operate, untilProtected } from '../../../harness/sites/tell.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import type { Testbed } from '../../../harness/testbed/testbed.ts';
import { waitUntil } from '../../../harness/waiting.ts';
import { ask, bootBareHosts, expectRun, writeSitesFile } from './stage.ts';

async function buildPair(pair: Pair): Promise<Consumers> {
  writeSitesFile(pair, {
    witnesses: { secret: { file: 'witness.secret' }, hosts: [addressOf('db3')] },
    site_login: 'create',
    backup: 'none',
    postgres: {
      settings: { wal_level: 'logical' },
      roles: [{ name: 'cdc', replication: true, password: { file: 'cloudforms.password' } }],
      access: [{ database: ['vmdb_production', 'replication'], role: 'cdc', address: '10.77.0.0/24' }],
    },
  });
  await expectRun(pair, { code: 0, says: 'db1 is the primary, db2 streams from it' });
  await ask(pair, 'db1', 'grant create on schema public to cdc');
  const hosts = `host=${addressOf('db1')},${addressOf('db2')} target_session_attrs=read-write`;
  const login = `${hosts} user=cdc password=${passwords.cloudforms} dbname=vmdb_production`;
  return startConsumers({ testbed: pair.testbed, programs: await ensureInstallation(15), login });
}

const listSlots = (pair: Pair, node: SiteNode): Promise<string> =>
  ask(
    pair,
    node,
    "select string_agg(slot_name, ' ' order by slot_name) from pg_replication_slots where slot_name <> 'cfha_global'",
  );

async function expectNothingMissed(
  pair: Pair,
  consumers: Consumers,
  [primary, standby]: readonly [SiteNode, SiteNode],
): Promise<void> {
  await untilServing(pair, primary);
  assert.deepEqual(await consumers.listMissedRows(), []);
  assert.deepEqual(await consumers.listRowsMissedByAbsent(), []);
  await consumers.expectWholeWal();
  assert.equal(await listSlots(pair, standby), '');
  await untilStandby(pair, standby);
}

/** The second site removes the WAL that `absent` needs. */
async function outrunSlot(pair: Pair): Promise<void> {
  await ask(pair, 'db2', 'alter system set wal_keep_size = 0');
  await ask(pair, 'db2', 'select pg_reload_conf()');
  const isRefused = async (): Promise<boolean> => {
    await ask(pair, 'db1', 'select pg_switch_wal()');
    for (const node of ['db1', 'db2']) await ask(pair, node, 'checkpoint');
    const { stdout, stderr } = await pair.on('db2', ['cfha', 'switchover', '--plan']);
    await ask(pair, 'db1', 'select pg_sleep(2)');
    return /no longer has the WAL that the replication slots absent.* need/.test(stdout + stderr);
  };
  await waitUntil('the switchover is refused', isRefused, 180);
}

async function play(testbed: Testbed): Promise<void> {
  const pair = await bootBareHosts(testbed);
  using consumers = await buildPair(pair);
  await expectNothingMissed(pair, consumers, ['db1', 'db2']);
  for (const roles of [
    ['db2', 'db1'],
    ['db1', 'db2'],
  ] as const) {
    const said = await operate(pair, roles[0], 'switchover --yes');
    pair.say(said);
    assert.match(said, /copy the replication slots absent, prompt, streamer/);
    await expectNothingMissed(pair, consumers, roles);
  }
  await outrunSlot(pair);
  await untilProtected(pair, 'db2');
  await testbed.power('off', 'db1');
  await untilServing(pair, 'db2');
  const { stdout } = await pair.on('db2', ['cfha', 'status', '--verbose']);
  assert.match(stdout, /lost slots lack changes: (absent, prompt|prompt, absent)/);
}

export const consumerCase: Case<Testbed> = {
  name: 'bootstrap: the consumers of a pair miss nothing in a switchover',
  level: 'full',
  labels: ['data-safety'],
  play,
};
