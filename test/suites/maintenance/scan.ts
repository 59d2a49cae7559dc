// cfha scan on a standby whose files are changed.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { healthyCib, onRecordedNode, setCib } from '../../harness/backup/recorded-node.ts';
import {
  expectJob,
  flipByte,
  readValue,
  startPrimary,
  startStandby,
  untilReplayed,
  type World,
} from '../../harness/backup/servers.ts';
import { sql, type Instance } from '../../harness/postgres/instance.ts';
import { say, type Case } from '../../harness/suite/case.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';

/** An index with this order becomes wrong without a changed byte, as it does with another version of a collation. */
const formatOrder = (operands: string) =>
  `create or replace function compare(int, int) returns int immutable language sql as 'select pg_catalog.btint4cmp(${operands})'`;

async function findDamage(world: World): Promise<void> {
  world.settings = { scan: { rate_mb: 1000 } };
  const primary = await startPrimary(world, 'archive_mode = off');
  await sql(
    primary,
    `create extension amcheck; create table vms (id int primary key, name text); insert into vms select generate_series(1, 2000);
 ${formatOrder('$1, $2')}; create operator class own for type int using btree as operator 3 =, function 1 compare(int, int); create index sorted on vms (id own)`,
  );
  await sql(primary, 'vacuum freeze vms');
  const standby = await startStandby(world, primary);
  await expectJob(world, standby, { run: 'scan' });
  await sql(primary, 'select pg_switch_wal()');
  await sql(primary, "select pg_logical_emit_message(true, 'test', 'needle')");
  const name = await readValue(primary, 'pg_walfile_name(pg_current_wal_lsn())');
  await untilReplayed(primary, standby);
  const segment = join(standby.data, 'pg_wal', name);
  const locate = async (relation: string) =>
    join(standby.data, await readValue(standby, `pg_relation_filepath('${relation}')`));
  const changes = [
    [segment, readFileSync(segment).indexOf('needle'), new RegExp(`${name} is damaged`)],
    [await locate('vms'), 16_000, /postgres\.public\.vms has a damaged page/],
    // The highest byte of a page's LSN. pg_basebackup takes such a page for one that was changed during the backup.
    [await locate('vms'), 8192 + 3, /postgres\.public\.vms has a damaged page/],
    [await locate('vms_pkey'), 16_000, /postgres\.public\.vms_pkey has a damaged page/],
  ] as const;
  for (const [file, at, says] of changes) {
    flipByte(file, at);
    say(await expectJob(world, standby, { run: 'scan', code: 3, says }));
    flipByte(file, at);
  }
  await expectJob(world, primary, { run: 'scan' });
  await sql(primary, formatOrder('$2, $1'));
  await untilReplayed(primary, standby);
  await expectJob(world, standby, {
    run: 'scan',
    code: 3,
    says: /DATA_DAMAGED\] postgres\.public\.sorted: .*invariant/,
  });
}

/** Each call of the index's comparison leaves a line in `crashes`, and kills its backend. */
const formatDeadlyOrder = (crashes: string): string => `
create function die() returns void language plpgsql as $$ begin
  execute format('copy (select) to program %L', 'echo >>${crashes}; kill -KILL ' || pg_backend_pid()); end $$;
create or replace function compare(int, int) returns int immutable language sql as 'select public.die(); select 0'`;

/**
 * Runs a scan on the recorded node, and gives the other node of its CIB the result `cfha-scancrash`, if the scan has
 * stored one.
 */
async function scanAndShare(world: World, server: Instance, job: Parameters<typeof expectJob>[2]): Promise<void> {
  writeFileSync('/run/results', '');
  await expectJob(world, server, job);
  const value = /--name=cfha-scancrash --update=(.*)/.exec(readFileSync('/run/results', 'utf8'))?.[1];
  const pair = `<nvpair id="crash" name="cfha-scancrash" value="${value ?? ''}"/>`;
  if (value !== undefined) setCib(world, healthyCib.replace('<instance_attributes id="nodes-2">', `$&${pair}`));
}

async function rememberCrash(world: World): Promise<void> {
  world.settings = { resource: 'postgresql', scan: { rate_mb: 1000 } };
  const primary = await startPrimary(world, 'archive_mode = off');
  const standby = await startStandby(world, primary);
  const crashes = join(standby.folder, 'crashes');
  await sql(
    primary,
    `create extension amcheck; create table vms as select generate_series(1, 20) id; ${formatOrder('$1, $2')};
 create operator class own for type int using btree as operator 3 =, function 1 compare(int, int); create index sorted on vms (id own);
 ${formatDeadlyOrder(crashes)}`,
  );
  await untilReplayed(primary, standby);
  await onRecordedNode(world, async () => {
    writeFileSync('/usr/sbin/crm_attribute', '#!/bin/sh\necho "$*" >>/run/results\n');
    const daily = { run: 'scan --only-standby', code: 1, says: /crashed during the test of postgres\.public\.sorted/ };
    await scanAndShare(world, standby, daily);
    await waitUntil('the standby has recovered', () => readValue(standby, '1').catch(() => false as const), 120);
    await scanAndShare(world, standby, daily);
    expect(readFileSync(crashes, 'utf8') === '\n', 'the second scan has crashed the server again');
    await sql(primary, 'drop index sorted');
    await untilReplayed(primary, standby);
    await scanAndShare(world, standby, { run: 'scan' });
    await scanAndShare(world, standby, { run: daily.run, says: /indexes of postgres[^]*no damage/ });
  });
}

export const scanCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'scan: a changed byte in WAL, a table or an index, and a wrong order are each found by name',
    play: findDamage,
  },
  {
    level: 'full',
    name: 'scan: an index whose test has crashed a server is not tested again, until a scan by hand has passed',
    play: rememberCrash,
  },
];
