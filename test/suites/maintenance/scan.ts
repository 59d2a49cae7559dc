// cfha scan on a standby whose files are changed.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  expectJob,
  flipByte,
  readValue,
  startPrimary,
  startStandby,
  untilReplayed,
  type World,
} from '../../harness/backup/servers.ts';
import { sql } from '../../harness/postgres/instance.ts';
import { say, type Case } from '../../harness/suite/case.ts';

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

export const scanCase: Case<World> = {
  level: 'full',
  name: 'scan: a changed byte in WAL, a table or an index, and a wrong order are each found by name',
  play: findDamage,
};
