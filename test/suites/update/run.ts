// cfha update on the testbed, while a client writes. The nodes get the programs of PostgreSQL from this machine.
import type { MajorVersion } from '../../harness/postgres/installations.ts';
import { installVersion } from '../../harness/postgres/node-installation.ts';
import {
  applyRegionFile,
  runKilledAtEveryStep,
  runUntil,
  untilPrimary,
  withArchive,
} from '../../harness/region/kinds/jobs.ts';
import { sqlOn } from '../../harness/region/several.ts';
import { expectPlanOnHosts } from '../../harness/region/node-contents.ts';
import { withRegionFile, type Stage } from '../../harness/region/stage.ts';
import { shell } from '../../harness/region/words.ts';
import { expectNoLoss } from '../../harness/region/writing.ts';
import { onTestbed, type RegionCase } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { expect } from '../../harness/waiting.ts';
import { upgradeGlobalDatabase } from './feed.ts';

async function updateNodes(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  const words = ['update', stage.region.path, '--reboot', '--yes', '--command'];
  await stage.must(primary, ['tee', '/root/region.yaml'], { input: stage.region.text.replace(/^ssh:.*$/m, '') });
  for (const { file, secret } of Object.values(stage.region.passwords))
    await stage.must(primary, ['sh', '-c', 'umask 077; mkdir -p "${1%/*}"; cat >"$1"', 'sh', file], {
      input: `${secret}\n`,
    });
  const onNode = await stage.on(primary, ['cfha', 'update', '/root/region.yaml', '--reboot', '--yes']);
  expect(onNode.code === 2 && onNode.stderr.includes(`this host is the node ${primary}`), onNode.stderr);
  await expectNoLoss(stage, 'update', async () => {
    const failed = await stage.on('admin', [stage.cfha, ...words, 'echo no repository >&2; false']);
    expect(failed.code === 1 && failed.stderr.includes('no repository'), failed.stdout + failed.stderr);
    stage.say(await stage.must('admin', [stage.cfha, ...words, 'pgrep -c -x postgres >/root/updated || true']));
  });
  for (const node of stage.nodes)
    expect(
      (await shell(stage, node, 'cat /root/updated')).trim() === '0',
      `PostgreSQL ran on ${node} during the command`,
    );
  expect((await untilPrimary(stage)) !== primary, 'the roles are not exchanged');
}

// All versions of an upgrade are those of conda-forge. A later minor version of Debian may write catalogs that an
// earlier release of the next major version refuses.
async function upgradeMajor(old: Stage): Promise<void> {
  const stage = withRegionFile(old, 'new.yaml', old.region.text.replace('version: 15', 'version: 17'));
  const update = ['upgrade-postgres', stage.region.path];
  const sql = async (text: string) => sqlOn(stage, await untilPrimary(stage), text);
  const expectRefusal = async (says: RegExp): Promise<void> => {
    const { code, stderr } = await stage.on('admin', [stage.cfha, ...update, '--dry-run']);
    expect(code === 2 && says.test(stderr), stderr);
    stage.say(stderr);
  };
  const expectState = async (state: string): Promise<void> => {
    const found = await sql("select left(current_setting('server_version'), 2), count(*) from rows");
    expect(found === state, `version and rows: ${found}, not ${state}`);
  };
  await expectRefusal(/17 is not installed/);
  await installVersion(stage, 17);
  await sql('create table rows as select 1; create table breaks (rights aclitem)');
  await expectRefusal(/breaks\.rights/);
  await sql('drop table breaks; create view outdated as select checkpoints_timed from pg_stat_bgwriter');
  await expectRefusal(/VIEW outdated.*checkpoints_timed/);
  await sql('drop view outdated; create unlogged table cache as select 1');
  const plan = await stage.must('admin', [stage.cfha, ...update, '--plan']);
  expect(plan.includes('these unlogged tables lose all their rows: public.cache in '), plan);
  await runKilledAtEveryStep(stage, [...update, '--accept-loss']);
  expect((await sql('select count(*) from cache')) === '0', 'the unlogged table has rows');
  await expectState('17|1');
  await sql('insert into rows values (2)');
  await runKilledAtEveryStep(stage, [...update, '--back', '--accept-loss']);
  await expectState('15|1');
  await expectNoLoss(stage, 'update', async () =>
    stage.say(await stage.must('admin', [stage.cfha, ...update, '--yes'])),
  );
  await applyRegionFile(stage, stage.region.text);
  await stage.must('admin', [stage.cfha, ...update, '--accept', '--yes']);
  await shell(stage, await untilPrimary(stage), 'cfha backup take; cfha backup prove; cfha switchover --yes');
  await expectState('17|1');
  await expectRefusal(/already runs the version/);
}

/** The programs of conda-forge have another default for the socket. */
const pinVersion = (text: string, major: MajorVersion): string =>
  text
    .replace('postgres:\n', `$&  version: ${major}\n`)
    .replace('parameters: {}', 'parameters: { socketdir: /var/run/postgresql }');

/** A row of this table fills a page of 8 kB, and needs little WAL. */
const largeTableSql =
  "create table large with (fillfactor = 10) as select n, repeat('x', 500) from generate_series(1, 655360) n";

async function upgradeTwice(plain: Stage): Promise<void> {
  for (const major of [13, 15, 17] as const) await installVersion(plain, major);
  await applyRegionFile(plain, pinVersion(plain.region.text, 13));
  const sql = async (text: string) => sqlOn(plain, await untilPrimary(plain), text);
  await sql(largeTableSql);
  for (const major of [15, 17] as const) {
    const { cfha, region } = withRegionFile(plain, 'new.yaml', pinVersion(plain.region.text, major));
    await expectNoLoss(plain, 'update', async () => {
      const { code, output } = await runUntil(plain, ['upgrade-postgres', region.path, '--yes'], () => false);
      expect(code === 0, output);
    });
    await plain.must('admin', [cfha, 'upgrade-postgres', region.path, '--accept', '--yes']);
    const found = await sql(
      "select current_setting('server_version'), pg_size_pretty(pg_relation_size('large')), count(*) from large",
    );
    expect(found.startsWith(`${major}.`) && found.endsWith('|5120 MB|655360'), found);
  }
}

/** Each node has a tablespace on a file system of its own, and its WAL behind a link. */
async function replaceVolumes(old: Stage): Promise<void> {
  const stage = withRegionFile(old, 'new.yaml', old.region.text.replace('version: 15', 'version: 17'));
  const sql = async (text: string) => sqlOn(stage, await untilPrimary(stage), text);
  const cfha = async (...words: readonly string[]): Promise<void> => {
    const { code, output } = await runUntil(stage, [...words, stage.region.path, '--yes'], () => false);
    expect(code === 0, output);
    stage.say(output);
  };
  const plan = (says: RegExp, ...words: readonly string[]) =>
    expectPlanOnHosts(stage, says, () =>
      stage.must('admin', [stage.cfha, ...words, stage.region.path, '--plan', '--yes']),
    );
  const expectNodes = async (state: string, folders: RegExp): Promise<void> => {
    await untilPrimary(stage);
    for (const node of stage.nodes) {
      const found = await sqlOn(stage, node, "select left(current_setting('server_version'), 2), sum(n) from rows");
      const wal = await shell(stage, node, `realpath ${await sqlOn(stage, node, 'show data_directory')}/pg_wal`);
      const all = `${found} ${wal.trim()} ${(await shell(stage, node, 'echo $(LC_ALL=C ls /srv/fast)')).trim()}`;
      expect(all.startsWith(`${state} /srv/log/wal `) && folders.test(all), `${node}: ${all}`);
    }
  };
  for (const node of stage.nodes) await shell(stage, node, mountVolumesScript);
  await linkWal(stage);
  await sql("create tablespace fast location '/srv/fast'");
  await sql('create table rows tablespace fast as select 1 as n');
  await takeBackups(stage);
  const to = await sql('select clock_timestamp()');
  await sql('insert into rows values (2)');
  await plan(/remaining steps:\n- /, 'backup', 'restore-region', `--to=${to}`);
  await cfha('backup', 'restore-region', `--to=${to}`, '--set=work_mem=9MB', '--accept-loss');
  await expectNodes('15|1', /wal PG_15_\d+ cfha-former$/);
  await cfha('backup', 'restore-region', '--accept');
  await expectNodes('15|1', /wal PG_15_\d+$/);
  await expectPlanOnHosts(stage, /remaining steps:\n- /, () =>
    stage.must('admin', [stage.cfha, 'update', old.region.path, '--plan', '--yes']),
  );
  await installVersion(stage, 17);
  const refused = await stage.on('admin', [stage.cfha, 'update', stage.region.path, '--yes']);
  expect(refused.code === 2 && refused.stderr.includes('run cfha upgrade-postgres'), refused.stderr);
  await plan(/upgrade a copy/, 'upgrade-postgres');
  await cfha('upgrade-postgres', '--set=work_mem=9MB');
  await sql('insert into rows values (4)');
  await expectNodes('17|5', /wal PG_17_\d+ cfha-former$/);
  await cfha('upgrade-postgres', '--back', '--accept-loss');
  await expectNodes('15|1', /wal PG_15_\d+( cfha-abandoned-\S+)+$/);
  await cfha('upgrade-postgres');
  await cfha('upgrade-postgres', '--accept');
  await expectNodes('17|1', /wal PG_17_\d+( cfha-abandoned-\S+)*$/);
}

async function takeBackups(stage: Stage): Promise<void> {
  const node = await untilPrimary(stage);
  const countMarkers = async () =>
    Number(await sqlOn(stage, { node, database: 'postgres' }, 'select count(archived) from cfha_jobs.markers'));
  await shell(stage, node, 'cfha backup take');
  const before = await countMarkers();
  await shell(stage, node, 'cfha backup run');
  expect((await countMarkers()) > before, 'cfha backup run has archived no marker');
}

const mountVolumesScript = `for path in /srv/fast /srv/log; do
  mkdir -p $path; mount -t tmpfs -o mode=700 volume $path; chown postgres: $path
done`;

async function linkWal(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  const wal = `${await sqlOn(stage, primary, 'show data_directory')}/pg_wal`;
  await shell(stage, primary, 'pcs resource disable postgresql-clone --wait=600');
  for (const node of stage.nodes)
    await shell(stage, node, `cd /; runuser -u postgres -- sh -ec 'mv ${wal} /srv/log/wal; ln -s /srv/log/wal ${wal}'`);
  await shell(stage, primary, 'pcs resource enable postgresql-clone');
}

const cases: readonly RegionCase[] = [
  {
    level: 'release',
    covers: ['update'],
    from: 'bootstrapped',
    name: 'rolling: a failed command stops the update, and the next run reboots both nodes without a loss',
    play: updateNodes,
  },
  {
    level: 'full',
    from: 'bare',
    name: 'major: the dry run names what breaks; the upgrade and its way back are killed at every step',
    play: async (stage) => {
      await installVersion(stage, 15);
      await withArchive(stage, `${pinVersion(stage.region.text, 15)}backup: {}\n`, upgradeMajor);
    },
  },
  {
    level: 'release',
    covers: [
      'backup run',
      'backup restore-region --to',
      'backup restore-region --accept',
      'backup restore-region --plan',
      'upgrade-postgres',
      'upgrade-postgres --plan',
      'update --plan',
      'upgrade-postgres --back',
      'upgrade-postgres --accept',
    ],
    from: 'bare',
    name: 'volumes: a restore and an upgrade keep a tablespace and linked WAL',
    play: async (stage) => {
      await installVersion(stage, 15);
      await withArchive(stage, `${pinVersion(stage.region.text, 15)}backup: {}\n`, replaceVolumes);
    },
  },
  {
    level: 'full',
    from: 'bare',
    name: 'feed: an upgraded global database misses no row, and --back asks for a repair',
    play: (stage) => upgradeGlobalDatabase(stage, pinVersion(stage.region.text, 15)),
  },
  { level: 'bench', from: 'bare', name: 'large: 5 GB go from 13 to 15 to 17 without a loss', play: upgradeTwice },
];

await runSuite({ cases, labels: ['data-safety'], play: onTestbed({ name: 'update' }) });
