// PostgreSQL's archiver works off the same backlog with each archive_command in turn.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Rig } from '../../../harness/agent/side.ts';
import { asPostgres, makeFolder } from '../../../harness/backup/servers.ts';
import { figure, type Figure, type Goal } from '../../../harness/figures.ts';
import { must, readLog, setArchiveCommand, sql } from '../../../harness/postgres/instance.ts';
import {
  createRepository,
  formatPgbackrestArchiving,
  measureMegabytes,
  measureSeconds,
  onArchiveStage,
  type ArchiveStage,
} from './stage.ts';

const speedGoal: Goal = { text: 'at least 0.8', met: ({ ratio }) => ratio >= 0.8 };
const sizeGoal: Goal = { text: 'at most 1.2', met: ({ ratio }) => ratio <= 1.2 };

/** Prepares an empty folder, and returns the archive_command that fills it. */
type Subject = (stage: ArchiveStage, folder: string) => Promise<string>;

const withCfha =
  (compression: string): Subject =>
  ({ world: { cfha }, primary }, folder) => {
    asPostgres(cfha, 'wal', 'init', '--directory', folder, '--data', primary.data);
    return Promise.resolve(
      `CFHA_WAL_AHEAD=on ${cfha} wal archive %p %f --directory ${folder} --compression ${compression}`,
    );
  };

const subjects = {
  cp: (_, folder) => Promise.resolve(`cp %p ${folder}/%f && sync ${folder}/%f ${folder}`),
  plain: withCfha('none'),
  zstd: withCfha('zstd'),
  pgbackrest: (stage, folder) => createRepository(stage, folder).then(() => formatPgbackrestArchiving(stage.world)),
} satisfies Record<string, Subject>;

type Result = { readonly speed: number; readonly size: number };

type Extent = { readonly rounds: number; readonly gigabytes: number };

export function benchBacklog(
  rig: Rig,
  { rounds, gigabytes }: Extent,
  say: (line: string) => void,
): Promise<readonly Figure[]> {
  return onArchiveStage(rig, "archive_command = ''\nwal_keep_size = 1TB", async (stage) => {
    const segments = await pileUp(stage, gigabytes);
    const results: (Result & { readonly name: string })[] = [];
    for (let round = 1; round <= rounds; round++)
      for (const [name, subject] of Object.entries(subjects)) {
        const result = await drain(stage, segments, subject);
        say(`backlog, round ${round}: ${name}, ${result.speed.toFixed(0)} MB/s`);
        results.push({ ...result, name });
      }
    const list = (name: keyof typeof subjects, key: keyof Result): number[] =>
      results.flatMap((one) => (one.name === name ? one[key] : []));
    const [backlog, unit] = [`a backlog of ${segments.length * 16} MB`, 'MB/s'];
    return [
      figure(
        { name: `${backlog}, beside cp and fsync`, unit, goal: speedGoal },
        list('plain', 'speed'),
        list('cp', 'speed'),
      ),
      figure(
        { name: `${backlog} with zstd, beside pgBackRest with lz4`, unit },
        list('zstd', 'speed'),
        list('pgbackrest', 'speed'),
      ),
      figure(
        { name: 'size of that archive', unit: 'MB', goal: sizeGoal },
        list('zstd', 'size'),
        list('pgbackrest', 'size'),
      ),
    ];
  });
}

const locateMarks = ({ primary }: ArchiveStage): string => join(primary.data, 'pg_wal/archive_status');

/**
 * Writes about half of `gigabytes` in WAL, by a bulk load and by small transactions, and returns the names of the
 * segments.
 */
async function pileUp(stage: ArchiveStage, gigabytes: number): Promise<readonly string[]> {
  const { rig, folder } = stage.primary;
  await must(rig, ['pgbench', '-h', folder, '--initialize', '--quiet', `--scale=${Math.ceil(30 * gigabytes)}`]);
  await sql(stage.primary, 'alter role postgres set synchronous_commit = off');
  await sql(stage.primary, 'checkpoint');
  await must(rig, ['pgbench', '-h', folder, `--transactions=${Math.ceil(15_000 * gigabytes)}`, '--random-seed=1']);
  await sql(stage.primary, 'checkpoint');
  await sql(stage.primary, 'select pg_switch_wal()');
  return readdirSync(locateMarks(stage))
    .flatMap((mark) => /^(\w{24})\.ready$/.exec(mark)?.[1] ?? [])
    .sort();
}

/** Measures one subject, and then lets the segments wait again. */
async function drain(stage: ArchiveStage, segments: readonly string[], subject: Subject): Promise<Result> {
  const { world, primary } = stage;
  const folder = join(world.root, 'store');
  makeFolder(folder);
  const command = await subject(stage, folder);
  const marks = segments.map((name) => join(locateMarks(stage), name));
  const seconds = await measureSeconds(world, async () => {
    await setArchiveCommand(primary, command);
    for (const mark of marks) await untilDone(stage, mark);
  });
  await setArchiveCommand(primary, '');
  const stored = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((path) => basename(path).slice(0, 24));
  assert.deepEqual([...new Set(segments).difference(new Set(stored))], [], `${command} has left out segments`);
  const size = measureMegabytes(folder);
  rmSync(folder, { recursive: true });
  for (const mark of marks) renameSync(`${mark}.done`, `${mark}.ready`);
  return { speed: (segments.length * 16) / seconds, size };
}

/** Looks more often than `waitUntil`, because the whole backlog takes about a second. */
async function untilDone({ primary }: ArchiveStage, mark: string): Promise<void> {
  for (const limit = performance.now() + 120_000; !existsSync(`${mark}.done`); await sleep(5))
    if (performance.now() > limit) throw new Error(`${mark} is not archived:\n${readLog(primary).slice(-2000)}`);
}
