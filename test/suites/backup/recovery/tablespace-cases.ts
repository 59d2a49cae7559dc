// Restores of a database with tablespaces. The live tablespaces must not change by a byte.
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { addServer, expectJob, makeFolder, startPrimary, take, type World } from '../../../harness/backup/servers.ts';
import { ensureInstallation } from '../../../harness/postgres/installations.ts';
import { sql, type Instance } from '../../../harness/postgres/instance.ts';
import { say, type Case } from '../../../harness/suite/case.ts';
import { expect } from '../../../harness/waiting.ts';
import { addRow, expectRestore } from '../../../harness/backup/points.ts';

const quiet = 'autovacuum = off';

/** Moves the table of `addRow` into a new tablespace, and returns its location. */
async function moveRowsTo(world: World, primary: Instance, path: string): Promise<string> {
  const [location, name] = [join(world.root, path), JSON.stringify(path)];
  makeFolder(location);
  await sql(primary, `create tablespace ${name} location '${location}'`);
  await sql(primary, `alter table rows set tablespace ${name}`);
  return location;
}

async function expectUntouched(primary: Instance, location: string, work: () => Promise<unknown>): Promise<void> {
  const describe = () =>
    execFileSync('sh', [
      '-c',
      'find "$0" -printf "%p %T@\\n" -type f -exec sha256sum {} + | sort',
      location,
    ]).toString();
  await sql(primary, 'checkpoint');
  const before = describe();
  await work();
  expect(describe() === before, `the live tablespace has changed:\n${before}\n${describe()}`);
}

async function restoreLateTablespace(world: World): Promise<void> {
  const primary = await startPrimary(world, quiet);
  await take(world, primary);
  const location = await moveRowsTo(world, primary, 'ssd');
  const point = await addRow(primary);
  await addRow(primary);
  await expectUntouched(primary, location, async () => {
    await expectRestore(world, primary, point);
    await expectJob(world, primary, { run: 'backup prove', says: /all tables are readable/ });
  });
}

async function restoreStoredTablespaces(world: World): Promise<void> {
  const primary = await startPrimary(world, quiet);
  const outer = await moveRowsTo(world, primary, 'Größe a=b');
  await sql(primary, 'create table stays tablespace "Größe a=b" as select 1');
  await moveRowsTo(world, primary, 'Größe a=b/inner');
  await take(world, primary);
  const point = await addRow(primary);
  await addRow(primary);
  await expectUntouched(primary, outer, async () => {
    await expectJob(world, primary, { run: 'backup restore --to latest --plan', says: /tablespace at .*a=b\/inner/ });
    await expectRestore(world, primary, point);
    await expectJob(world, primary, { run: 'backup check' });
  });
}

async function restoreBeforeDroppedTablespace(world: World): Promise<void> {
  const primary = await startPrimary(world, quiet);
  const location = await moveRowsTo(world, primary, 'ssd');
  await take(world, primary);
  const inside = await addRow(primary);
  await sql(primary, 'alter table rows set tablespace pg_default');
  const outside = await addRow(primary);
  await sql(primary, 'drop tablespace ssd');
  const after = await addRow(primary);
  for (const point of [inside, outside, after]) await expectRestore(world, primary, point);
  const counts = world.servers.slice(1).map(({ data }) => readdirSync(join(data, 'pg_tblspc')).length);
  expect(counts.join() === '1,1,0', `the restores have ${counts.join()} tablespaces`);
  expect(readdirSync(location).length === 0, 'a restore has written into the former location');
}

async function stageTablespace(world: World): Promise<void> {
  const primary = await startPrimary(world, quiet);
  const location = await moveRowsTo(world, primary, 'ssd');
  await take(world, primary);
  const [copy, other] = [addServer(world), addServer(world)];
  const run = 'backup restore --to latest --stage-tablespaces --into';
  await expectUntouched(primary, join(location, readdirSync(location)[0] ?? ''), async () => {
    await expectJob(world, primary, { run: `${run} ${copy.data}` });
    await expectJob(world, primary, {
      run: `${run} ${other.data}`,
      code: 1,
      says: /cfha-next has the tablespace of an earlier/,
    });
  });
  const [oid = ''] = readdirSync(join(copy.data, 'pg_tblspc'));
  expect(realpathSync(join(copy.data, 'pg_tblspc', oid)) === join(location, 'cfha-next'), 'the link leads elsewhere');
  expect(!existsSync(other.data), 'the refused restore has left data');
}

async function restoreIncrementalTablespace(plain: World): Promise<void> {
  const world = { ...plain, rig: { ...plain.rig, programs: await ensureInstallation(18, say) } };
  const primary = await startPrimary(world, `${quiet}\nsummarize_wal = on`);
  await moveRowsTo(world, primary, 'first');
  await take(world, primary);
  const location = await moveRowsTo(world, primary, 'second');
  await addRow(primary);
  await expectJob(world, primary, { run: 'backup take', says: /Z {2}incremental/ });
  const point = await addRow(primary);
  await expectUntouched(primary, location, () => expectRestore(world, primary, point));
}

export const tablespaceCases: readonly Case<World>[] = [
  {
    level: 'release',
    covers: ['backup take', 'backup restore', 'backup prove'],
    name: 'a tablespace that was created after the backup is restored apart from the live one',
    play: restoreLateTablespace,
  },
  {
    level: 'full',
    name: 'a backup has its tablespaces, also one within another and with an odd name',
    play: restoreStoredTablespaces,
  },
  {
    level: 'full',
    name: 'a restore before DROP TABLESPACE has the tablespace, and a later one has not',
    play: restoreBeforeDroppedTablespace,
  },
  { level: 'full', name: 'a staged tablespace lies beside the live one, and is never replaced', play: stageTablespace },
  {
    level: 'full',
    name: 'PostgreSQL 18: an incremental backup has a tablespace that its full backup lacks',
    play: restoreIncrementalTablespace,
  },
];
