// Both nodes are destroyed soon after a switchover. One command brings the region back on bare servers, and another
// makes a test copy.
import { setTimeout as sleep } from 'node:timers/promises';
import { expectEqual } from '../../harness/bootstrap/goals.ts';
import { withDisks, type Disk, type Disks } from '../../harness/region/disks.ts';
import { runUntil, untilPrimary } from '../../harness/region/kinds/jobs.ts';
import { sqlOn } from '../../harness/region/several.ts';
import { expectBootstrap, withRegionFile, type Stage } from '../../harness/region/stage.ts';
import { untilMoreRows } from '../../harness/region/survived.ts';
import { shell } from '../../harness/region/words.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { expect, untilFits } from '../../harness/waiting.ts';

const mountOf = (disk: string): string => `mount: { from: /dev/${disk}, type: ext4 }`;

/**
 * Returns the stage with a region file that has an archive on this disk, backups, and the value of `postgres.source`.
 */
function withFile(plain: Stage, { name = 'dc1', disk = 'archive', source = '' }): Stage {
  const keys = `  archive: { directory: /srv/wal, ${mountOf(disk)} }\n${source && `  source: { backup: ${source} }\n`}`;
  const text = plain.region.text.replace('region: dc1', `region: ${name}`).replace('postgres:\n', `$&${keys}`);
  return withRegionFile(plain, 'disaster.yaml', `${text}backup: { from: standby }\n`);
}

async function expectOutput(stage: Stage, code: number, says: RegExp): Promise<void> {
  expect(says.test(await expectBootstrap(stage, code)), `bootstrap does not say ${says.source}`);
}

async function addTablespace(stage: Stage, primary: string, name: string): Promise<void> {
  for (const node of stage.nodes) await shell(stage, node, `install -d -o postgres -m 700 /srv/${name}`);
  await sqlOn(stage, primary, `create tablespace ${name} location '/srv/${name}'`);
  const table = `create table ${name} tablespace ${name} as select generate_series(1, 5000) as n`;
  await sqlOn(stage, { node: primary, database: 'reports' }, table);
}

/** One tablespace is in the newest backup, and one only in the WAL. */
async function fillDatabase(stage: Stage, primary: string): Promise<void> {
  await sqlOn(stage, primary, "create role analyst login password 'secret' in role pg_monitor");
  await sqlOn(stage, primary, 'create database reports owner analyst');
  await sqlOn(stage, primary, "alter system set work_mem = '7MB'");
  await addTablespace(stage, primary, 'early');
  await stage.must(primary, ['cfha', 'backup', 'take']);
  await addTablespace(stage, primary, 'late');
}

/** The trial restore confines its server from within the sandbox of the unit. */
async function proveInService(stage: Stage, primary: string): Promise<void> {
  for (const node of [primary, stage.otherThan(primary)])
    await shell(stage, node, 'systemctl start cfha-backup || { journalctl -o cat -u cfha-backup >&2; exit 1; }');
  const status = await untilStatusIsGreen(stage, primary);
  expect(/last taken 2.*last proved 2/.test(status), status);
}

const describeContent = (stage: Stage, node: string, lastRow: string): Promise<readonly string[]> =>
  Promise.all([
    sqlOn(stage, node, `select count(*), sum(n) from cfha_client where n <= ${lastRow}`),
    sqlOn(
      stage,
      node,
      "select rolpassword, pg_has_role(oid, 'pg_monitor', 'member') from pg_authid where rolname = 'analyst'",
    ),
    sqlOn(stage, node, 'select spcname from pg_tablespace order by 1'),
    sqlOn(stage, { node, database: 'reports' }, 'select sum(n) from (table early union all table late) t'),
  ]);

type Lost = Readonly<{ lastRow: string; content: readonly string[] }>;

/**
 * Returns what the archive had when the nodes lost their power. Each row of the client has the LSN at which it was
 * inserted.
 */
async function loseRegion(stage: Stage, former: string): Promise<Lost> {
  const client = stage.client(900);
  await untilMoreRows(stage, former, 50);
  await sqlOn(stage, former, 'alter table cfha_client add lsn pg_lsn default pg_current_wal_insert_lsn()');
  const before = Number(await sqlOn(stage, former, 'select max(n) from cfha_client'));
  await untilMoreRows(stage, former, 5);
  await stage.must(former, ['cfha', 'switchover', '--yes']);
  await sleep(30_000);
  const primary = stage.otherThan(former);
  const segment = (await shell(stage, primary, "ls /srv/wal | grep -xE '[0-9A-F]{24}' | tail -n 1")).trim();
  // The commit of the last such row may be in the next segment.
  const archived = `select max(n) - 1 from cfha_client where substr(pg_walfile_name(lsn), 9) <= '${segment.slice(8)}'`;
  const lastRow = await sqlOn(stage, primary, archived);
  const content = await describeContent(stage, primary, lastRow);
  await client.stop();
  await Promise.all(stage.nodes.map((node) => stage.testbed.power('off', node)));
  expect(Number(lastRow) >= before, `the archive ends with the row ${lastRow}, before the switchover at ${before}`);
  return { lastRow, content };
}

async function expectContent(stage: Stage, { lastRow, content }: Lost): Promise<void> {
  await untilPrimary(stage);
  for (const node of stage.nodes) {
    expectEqual(await describeContent(stage, node, lastRow), content, `the content on ${node}`);
    expectEqual(await sqlOn(stage, node, 'show work_mem'), '7MB', `work_mem on ${node}`);
  }
}

async function bringBack(plain: Stage, lost: Lost): Promise<void> {
  await expectOutput(withFile(plain, {}), 2, /ARCHIVE_OF_OTHER[^]*postgres\.source\.backup/);
  const stage = withFile(plain, { source: 'true' });
  // Only one of the tablespaces gets its directory back.
  for (const node of stage.nodes) await shell(stage, node, 'install -d -o postgres -m 700 /srv/early');
  const killed = await runUntil(stage, ['bootstrap', stage.region.path, '--verbose'], (output) =>
    output.includes('copying the backup'),
  );
  expect(killed.code === null, killed.output);
  await expectOutput(stage, 0, /BACKUP_RESTORED: .* the last commit is from 2/);
  await expectContent(stage, lost);
  const locations =
    "select string_agg(pg_tablespace_location(oid), ' ' order by spcname) from pg_tablespace where oid > 16383";
  for (const node of stage.nodes) {
    const found = await sqlOn(stage, node, locations);
    expect(/^\/srv\/early \S+\/main\.tablespaces\/\d+$/.test(found), `the tablespaces of ${node} are in ${found}`);
  }
  await expectOutput(stage, 0, /nothing was executed/);
  await shell(stage, await untilPrimary(stage), 'cfha backup check; cfha backup prove');
  await untilStatusIsGreen(stage, await untilPrimary(stage));
}

const checksumsScript = `mkdir -p /mnt/original; mount /dev/archive /mnt/original; cd /mnt/original
find . -printf '%p %U %m %T@\\n' | sort; find . -type f -exec sha256sum {} + | sort; cd /; umount /mnt/original`;

async function makeCopy(plain: Stage, lost: Lost): Promise<void> {
  const readChecksums = () => shell(plain, plain.nodes[0], checksumsScript);
  const before = await readChecksums();
  await expectOutput(withFile(plain, { name: 'test', source: '{}' }), 2, /COPY_SHARES_ARCHIVE/);
  const source = `{ directory: /srv/original, ${mountOf('archive')} }`;
  const stage = withFile(plain, { name: 'test', disk: 'own', source });
  await expectOutput(stage, 0, /REGION_IS_COPY/);
  await expectContent(stage, lost);
  await shell(stage, await untilPrimary(stage), 'cfha backup prove; systemctl start cfha-wal-prune; cfha backup check');
  expect((await readChecksums()) === before, 'the test copy has changed the archive of the original');
}

async function replaceServers(
  { testbed, nodes }: Stage,
  { attach }: Disks,
  disks: Readonly<Record<string, Disk>>,
): Promise<void> {
  await testbed.load('bare');
  for (const node of nodes) for (const [name, disk] of Object.entries(disks)) await attach(node, disk, name);
}

export const disasterCase: RegionCase = {
  level: 'full',
  name: 'disaster: one command brings back a region that was lost 30 s after a switchover; a test copy leaves its archive unchanged',
  play: (plain) =>
    withDisks(plain.testbed, async (disks) => {
      const make = (name: string) => disks.make({ name, size: '30G', filesystem: [] });
      const attached = { archive: await make('archive'), own: await make('own') };
      await replaceServers(plain, disks, attached);
      const stage = withFile(plain, {});
      await expectOutput(stage, 0, /ensure that the region has a backup$/m);
      const primary = await untilPrimary(stage);
      await fillDatabase(stage, primary);
      await proveInService(stage, primary);
      const lost = await loseRegion(stage, primary);
      await replaceServers(plain, disks, attached);
      await bringBack(plain, lost);
      await replaceServers(plain, disks, attached);
      await makeCopy(plain, lost);
    }),
};

async function untilStatusIsGreen(stage: Stage, node: string): Promise<string> {
  return (
    await untilFits(
      'cfha status exits with 0',
      () => stage.on(node, ['cfha', 'status']),
      ({ code }) => code === 0,
    )
  ).stdout;
}
