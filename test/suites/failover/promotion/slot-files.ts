// A standby continues the slots of a stopped primary, from copies of their files.
import assert from 'node:assert/strict';
import { findUser } from '../../../../lib/host/identity.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { openSession, type Session } from '../../../../lib/postgres/client/session.ts';
import { readConfiguredValues } from '../../../../lib/postgres/data/crash-recovery.ts';
import { adoptSlots } from '../../../../lib/postgres/slots/adoption.ts';
import {
  formatSlotBundle,
  parseSlotBundle,
  readSlotBundle,
  readWholeSegment,
} from '../../../../lib/postgres/slots/bundle.ts';
import { installSlots, stageOldSegments } from '../../../../lib/postgres/slots/install.ts';
import { listStoredSlots } from '../../../../lib/postgres/slots/stored.ts';
import { asServiceUser } from '../../../../lib/host/files/as-owner.ts';
import { startPrimary, startStandby, untilReplayed, type World } from '../../../harness/backup/servers.ts';
import { loginAt, promote, readValue, sql, start, stop, type Instance } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';

const settings = 'wal_level = logical\nwal_keep_size = 0\nmax_prepared_transactions = 1';

/** Returns the names of the slots that have needed a restart. */
async function switchOver(primary: Instance, standby: Instance): Promise<readonly string[]> {
  const user = (await findUser('postgres', localExec)) ?? assert.fail();
  const [from, to] = [
    { data: primary.data, user },
    { data: standby.data, user },
  ];
  await untilReplayed(primary, standby);
  const fetchSegment = (name: string) => Promise.resolve(Buffer.concat([...readWholeSegment(from, name)]));
  await stageOldSegments(
    readSlotBundle(from, () => true),
    to,
    fetchSegment,
  );
  await stop(primary, 'fast');
  const configured = asServiceUser(user, () => readConfiguredValues({ ...to, config: `${to.data}/postgresql.conf` }));
  const bundle = parseSlotBundle(formatSlotBundle(readSlotBundle(from, () => true)));
  const rest = await adoptSlots(bundle, { ...to, configured, superuser: loginAt(standby) });
  await stop(standby, 'fast');
  await installSlots(rest, to, fetchSegment);
  await start(standby);
  assert(await promote(standby));
  return rest.slots.map(({ name }) => name);
}

async function readChanges(server: Instance, how: 'get' | 'peek'): Promise<readonly string[]> {
  const query = `select data from pg_logical_slot_${how}_changes('cdc', null, null) where data like 'table%'`;
  return (await sql<{ data: string }>(server, query)).map(({ data }) => data);
}

async function passSegments(primary: Instance, standby: Instance): Promise<void> {
  for (let round = 0; round < 2; round++) {
    for (let n = 0; n < 3; n++) await sql(primary, 'insert into rows values (0) returning pg_switch_wal()');
    await sql(primary, 'checkpoint');
    await untilReplayed(primary, standby);
    await sql(standby, 'checkpoint');
  }
}

async function beginInsert(primary: Instance, n: number): Promise<Session> {
  const session = await openSession(loginAt(primary));
  await session.query(`begin; insert into public.rows values (${n})`);
  return session;
}

/** Some transaction is open at each place from which the slot could restart. */
async function overlapTransactions(primary: Instance): Promise<void> {
  let open = await beginInsert(primary, 1);
  for (let n = 2; n < 6; n++) {
    await sql(primary, 'checkpoint');
    await readChanges(primary, 'get');
    const next = await beginInsert(primary, n);
    await open.query('commit');
    open.end();
    open = next;
  }
  await open.query("prepare transaction 'open'");
  open.end();
}

/** The decoding of the first transaction must find catalog rows that a rewrite has moved. */
async function rewriteCatalogs(primary: Instance): Promise<void> {
  await sql(
    primary,
    `create table later (a int); insert into later values (1); alter table later add b int;
 insert into later values (2, 2); alter table later drop a; insert into later values (3)`,
  );
  for (const catalog of ['pg_attribute', 'pg_class']) await sql(primary, `vacuum full ${catalog}`);
}

async function continueSlowConsumer(world: World): Promise<void> {
  const primary = await startPrimary(world, settings);
  await sql(primary, "select pg_create_physical_replication_slot('slow', true)");
  const standby = await startStandby(world, primary);
  await sql(primary, "select pg_create_logical_replication_slot('cdc', 'test_decoding')");
  await overlapTransactions(primary);
  await rewriteCatalogs(primary);
  await sql(primary, "commit prepared 'open'");
  await passSegments(primary, standby);
  await sql(primary, "select pg_create_physical_replication_slot('prompt', true)");
  await sql(primary, "select pg_create_physical_replication_slot('unused')");
  const unread = await readChanges(primary, 'peek');
  const slow = "select pg_walfile_name(restart_lsn) from pg_replication_slots where slot_name = 'slow'";
  const hasOldestWal = `exists (select from pg_ls_waldir() where name = '${await readValue(primary, slow)}')`;
  assert.equal(await readValue(standby, hasOldestWal), 'false');

  assert.deepEqual(await switchOver(primary, standby), ['cdc', 'slow']);
  await sql(standby, 'insert into rows values (99)');
  await sql(standby, 'checkpoint');
  assert.deepEqual(await readChanges(standby, 'get'), [...unread, 'table public.rows: INSERT: n[integer]:99']);
  assert.equal(await readValue(standby, hasOldestWal), 'true');
  const marked = listStoredSlots(standby.data).flatMap(({ name, isOfPrimary }) => (isOfPrimary ? name : []));
  assert.deepEqual(marked, ['cdc', 'prompt', 'slow', 'unused']);
}

async function refuseWithoutRoom(world: World): Promise<void> {
  const primary = await startPrimary(world, settings);
  const standby = await startStandby(world, primary);
  await sql(standby, 'alter system set max_replication_slots = 1');
  for (const name of ['one', 'two'])
    await sql(primary, `select pg_create_logical_replication_slot('${name}', 'test_decoding')`);
  await assert.rejects(switchOver(primary, standby), /max_replication_slots is 1, and 2 are needed/);
  assert(await promote(standby));
}

async function readLikeServer(world: World): Promise<void> {
  const primary = await startPrimary(world, `${settings}\nmax_slot_wal_keep_size = 1MB`);
  await sql(primary, "select pg_create_logical_replication_slot('overrun', 'test_decoding')");
  for (let n = 0; n < 5; n++) await sql(primary, 'insert into rows values (0) returning pg_switch_wal()');
  await sql(primary, 'checkpoint');
  const session = await openSession(loginAt(primary));
  await session.query("select pg_create_physical_replication_slot('temporary', true, true)");
  const hasFailover = Number(await readValue(primary, "current_setting('server_version_num')")) >= 170_000;
  await sql(
    primary,
    `select pg_create_logical_replication_slot('cdc', 'pgoutput'${hasFailover ? ', failover => true' : ''})`,
  );
  const slots = listStoredSlots(primary.data).map((one) => [one.name, one.isValid, one.isFailover, one.isSynced]);
  session.end();
  assert.deepEqual(slots, [
    ['cdc', true, hasFailover, false],
    ['overrun', false, false, false],
  ]);
}

export const slotFileCases: readonly Case<World>[] = [
  { name: 'slot files: a slow consumer misses nothing on the promoted standby', play: continueSlowConsumer },
  { name: 'slot files: slots with which the standby would not start are refused', play: refuseWithoutRoom },
  { name: 'slot files: the state is read as the server reads it', play: readLikeServer },
].map((one) => ({ ...one, level: 'release', labels: ['data-safety'] }));
