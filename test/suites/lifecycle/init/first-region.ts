// From the questions of cfha init to a region with sized memory and a WAL disk, which is then unmounted, lost and
// cloned.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { withDisks, type Disks } from '../../../harness/region/disks.ts';
import { expectBootstrap, untilHealthy, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { shell, sql } from '../../../harness/region/words.ts';
import { talkTo } from '../../../harness/suite/dialogue.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { waitUntil } from '../../../harness/waiting.ts';

const directory = '/var/lib/pgwal';
const patienceSeconds = 600;

/** Returns the stage with the file that init writes, and with the two keys that containers need. */
async function answerQuestions(bare: Stage): Promise<Stage> {
  const folder = join(bare.region.folder, 'init');
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  const { secret } = bare.region.passwords.vcenter;
  const answers = [
    ['Name of the region', ''],
    ['Nodes', 'db1=10.77.0.11 db2=10.77.0.12'],
    ['Virtual IP', '10.77.0.100/24'],
    ['Fence agent', ''],
    ['Options of the fence', 'ip=10.77.0.1 username=cfha ssl_insecure=1'],
    ['machines', 'db1=dc1-db1-vm db2=dc1-db2-vm'],
    ['Name of the database', 'vmdb_production'],
    ['Owner', 'cloudforms'],
    ['Client networks', '10.77.0.0/24'],
    ['Replication:', ''],
    ['TLS:', ''],
    ['Backups:', 'none'],
    ['Monitoring:', 'clients'],
    ['Memory for', ''],
    ['Place of the WAL', '/dev/wal'],
    ['Existing server', ''],
    ['password of the fence device', secret],
  ] as const;
  const command = `${bare.cfha} init --ssh-identity ${bare.testbed.layout.key} -o ${folder}/region.yaml`;
  const { code, text } = await talkTo(
    command,
    answers.map(([question, answer]) => [question, `${answer}\r`]),
  );
  assert(code === 0 && !text.includes(secret), text);
  const written = readFileSync(join(folder, 'region.yaml'), 'utf8');
  bare.say(text + written);
  const adapted = written.replace('# cluster:', 'cluster:').replace('# accept: []', 'accept: [CLOCK_NOT_KEPT]');
  return withRegionFile(bare, 'init/region.yaml', adapted);
}

const limitMemory = (stage: Stage, node: string, size: string): Promise<string> =>
  shell(
    stage,
    node,
    `mkdir -p /etc/systemd/system/pacemaker.service.d
printf '[Service]\\nMemoryMax=${size}\\n' >/etc/systemd/system/pacemaker.service.d/memory.conf; systemctl daemon-reload`,
  );

async function expectWalOnDisks(stage: Stage): Promise<void> {
  for (const node of stage.nodes)
    assert.equal(
      await shell(stage, node, `findmnt -no TARGET -T ${stage.paths.data}/pg_wal/archive_status`),
      `${directory}\n`,
    );
}

async function build(stage: Stage, { make, attach }: Disks): Promise<void> {
  await attach('db1', await make({ name: 'wal1', size: '3G' }), 'wal');
  await attach('db2', await make({ name: 'used', size: '64M', filesystem: ['-L', 'precious'] }), 'wal');
  await shell(stage, 'db1', `mkdir ${directory}; touch ${directory}/precious`);
  assert.match(
    await expectBootstrap(stage, 2),
    /WAL_PLACE_UNUSABLE: db1: .*hide[^]*STORAGE_NOT_BLANK: db2: .*precious/,
  );
  await shell(stage, 'db1', `rm ${directory}/precious`);
  await attach('db2', await make({ name: 'wal2', size: '3G' }), 'wal');
  await limitMemory(stage, 'db2', '2G');
  await expectBootstrap(stage, 0, '--plan');
  await expectBootstrap(stage, 0);
  await expectWalOnDisks(stage);
  assert.equal(await sql(stage, 'db1', 'show shared_buffers'), '512MB\n');
}

async function repeat(stage: Stage): Promise<void> {
  await limitMemory(stage, 'db2', '1950M');
  const again = await expectBootstrap(stage, 0);
  assert.match(again, /nothing was executed/);
  assert.doesNotMatch(again, /: holds|note: WATCHDOG_NONE/);
  const moved = withRegionFile(
    stage,
    'init/moved.yaml',
    stage.region.text.replace(/ wal: .*/, ' wal: { directory: /srv/other }'),
  );
  assert.match(await expectBootstrap(moved, 2), /WAL_ELSEWHERE: db1/);
}

/** Starts the standby as after a boot without its WAL disk. */
async function startWithoutDisk(stage: Stage, standby: string): Promise<void> {
  await shell(stage, standby, `cfha standby ${standby} --yes; umount -l ${directory}; pcs node unstandby ${standby}`);
  const hasFailed = async (): Promise<boolean> => /postgresql.start.* on /.test((await stage.look())?.text ?? '');
  await waitUntil('the start has failed', hasFailed, patienceSeconds);
  const { stdout } = await stage.on(standby, ['cfha', 'status']);
  assert.match(stdout, /pg_wal is missing/);
  assert.equal(await shell(stage, standby, `ls -A ${directory}`), '');
}

async function loseDisk(stage: Stage, { make, attach }: Disks): Promise<void> {
  const [primary = ''] = (await untilHealthy(stage, patienceSeconds)).promoted;
  const standby = stage.otherThan(primary);
  await startWithoutDisk(stage, standby);
  await expectBootstrap(stage, 0);
  await untilHealthy(stage, patienceSeconds);

  await startWithoutDisk(stage, standby);
  await shell(stage, standby, 'wipefs -a -f /dev/wal');
  await attach(standby, await make({ name: 'wal3', size: '3G' }), 'wal');
  assert.match(await expectBootstrap(stage, 1), /the WAL in .* is missing/);
  stage.say(
    await shell(
      stage,
      standby,
      `runuser -u postgres -- mkdir -m 700 ${directory}/pg_wal; cfha rejoin ${standby} --clone --accept-loss --yes`,
    ),
  );
  await untilHealthy(stage, patienceSeconds);
  await stage.must(standby, ['cfha', 'switchover', '--yes']);
  await expectWalOnDisks(stage);
  await expectBootstrap(stage, 0, '--check');
  stage.say(await stage.must('admin', [stage.cfha, 'verify', stage.region.path, '--static']));
}

export const firstRegion: RegionCase = {
  name: 'init: answers at a terminal lead to a region with sized memory, which survives the loss of a WAL disk',
  level: 'full',
  from: 'bare',
  ends: 'otherwise',
  play: async (bare) => {
    const stage = await answerQuestions(bare);
    await withDisks(stage.testbed, async (disks) => {
      await build(stage, disks);
      await repeat(stage);
      await loseDisk(stage, disks);
    });
  },
};
