// A full backup, and its restore until the copy answers a query, by cfha backup and by pgBackRest.
import assert from 'node:assert/strict';
import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Rig } from '../../../harness/agent/side.ts';
import { addServer, expectJob, startServer, take } from '../../../harness/backup/servers.ts';
import { figure, type Figure } from '../../../harness/figures.ts';
import { must, port, setArchiveCommand, stop, untilTrue, type Instance } from '../../../harness/postgres/instance.ts';
import {
  createRepository,
  formatPgbackrestArchiving,
  measureMegabytes,
  measureSeconds,
  onArchiveStage,
  runPgbackrest,
  type ArchiveStage,
} from './stage.ts';

/** pgbench's scale for a gigabyte of data. */
const scaleOfGigabyte = 68;

type Subject = {
  readonly backups: string;
  readonly take: () => Promise<unknown>;
  readonly restore: (data: string) => Promise<unknown>;
};

function listSubjects({ world, primary }: ArchiveStage): readonly [ours: Subject, theirs: Subject] {
  return [
    {
      backups: join(world.archive, 'backups'),
      take: () => take(world, primary),
      restore: (data) => expectJob(world, primary, { run: `backup restore --to latest --into ${data}` }),
    },
    {
      backups: join(world.root, 'repository/backup'),
      take: () => runPgbackrest(world, 'backup', '--type=full'),
      restore: (data) => runPgbackrest(world, 'restore', `--pg1-path=${data}`, '--archive-mode=off'),
    },
  ];
}

export function benchBackup(rig: Rig, gigabytes: number, say: (line: string) => void): Promise<readonly Figure[]> {
  return onArchiveStage(rig, "archive_command = 'true'", async (stage) => {
    const scale = Math.ceil(gigabytes * scaleOfGigabyte);
    say(`${gigabytes} GB: filling`);
    await fill(stage, scale);
    const [cfha, pgbackrest] = listSubjects(stage);
    say(`${gigabytes} GB: cfha backup`);
    const ours = await measure(stage, cfha, scale);
    say(`${gigabytes} GB: pgBackRest`);
    const theirs = await measure(stage, pgbackrest, scale);
    return [
      figure(
        { name: `${gigabytes} GB: full backup, beside pgBackRest with lz4`, unit: 's' },
        [ours.backup],
        [theirs.backup],
      ),
      figure({ name: `${gigabytes} GB: size of that backup`, unit: 'MB' }, [ours.size], [theirs.size]),
      figure({ name: `${gigabytes} GB: restore, until the copy answers`, unit: 's' }, [ours.restore], [theirs.restore]),
    ];
  });
}

/** Both tools get the WAL from after the load. */
async function fill(stage: ArchiveStage, scale: number): Promise<void> {
  const { world, primary } = stage;
  await must(world.rig, ['pgbench', '-h', primary.folder, '--initialize', '--quiet', `--scale=${scale}`]);
  await must(world.rig, ['psql', '-X', '-h', primary.folder, '-c', 'checkpoint']);
  await createRepository(stage, join(world.root, 'repository'));
  const ours = `${world.cfha} wal archive %p %f --directory ${world.archive}`;
  await setArchiveCommand(primary, `${ours} && ${formatPgbackrestArchiving(world)}`);
}

async function measure({ world }: ArchiveStage, subject: Subject, scale: number) {
  const backup = await measureSeconds(world, subject.take);
  const copy = addServer(world);
  const restore = await measureSeconds(world, async () => {
    await subject.restore(copy.data);
    await startCopy(copy);
  });
  const rows = await must(world.rig, [
    'psql',
    '-XAt',
    '-h',
    copy.folder,
    '-c',
    'select count(*) from pgbench_accounts',
  ]);
  assert.equal(Number(rows), scale * 100_000);
  await stop(copy, 'immediate');
  const size = measureMegabytes(subject.backups);
  for (const folder of [copy.folder, subject.backups]) rmSync(folder, { recursive: true });
  return { backup, restore, size };
}

async function startCopy(copy: Instance): Promise<void> {
  appendFileSync(join(copy.data, 'postgresql.auto.conf'), `port = ${port}\n`);
  await startServer(copy);
  await untilTrue(copy, 'not pg_is_in_recovery()');
}
