// A region whose processors are used three times over, with random crashes in between.
import { spawn } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { readLastFailure } from '../../../lib/pacemaker/last-failure.ts';
import { between, pick, seeded } from '../../harness/random.ts';
import { primaryOf } from '../../harness/region/seen.ts';
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { describeReport } from '../../harness/region/survived.ts';
import { waitForPrimary } from '../../harness/region/until.ts';
import { bin, data, shell } from '../../harness/region/words.ts';
import { expect, staysWhile, waitUntil } from '../../harness/waiting.ts';

type Extent = Readonly<{ minutes: number; crashes: number; seed: number }>;
type Crash = Readonly<{ name: string; on: 'primary' | 'standby'; script: string }>;

const pgbench = `cd /; runuser -u postgres -- ${bin}/pgbench`;
const signalPostmaster = (signal: string): string => `kill -${signal} $(head -n1 ${data}/postmaster.pid)`;

const crashKinds: readonly Crash[] = [
  { name: 'SIGKILL to the postmaster', on: 'primary', script: signalPostmaster('KILL') },
  { name: 'SIGKILL to all processes', on: 'primary', script: 'pkill -KILL -u postgres' },
  { name: 'SIGSEGV to the postmaster', on: 'primary', script: signalPostmaster('SEGV') },
  { name: 'SIGKILL to the postmaster', on: 'standby', script: signalPostmaster('KILL') },
];

/** Throws if a node is fenced, an acknowledged row is lost, or a failure is recorded without a crash. */
export async function saturate(stage: Stage, extent: Extent): Promise<void> {
  const { minutes, crashes } = extent;
  const since = new Date().toISOString();
  await shell(stage, primaryOf(await untilHealthy(stage, 180)) ?? '', `${pgbench} -iq postgres`);
  // Linux shares the processors among sessions first (autogroup), so each loop needs its own session.
  const loops = Array.from({ length: 3 * availableParallelism() }, () =>
    spawn('timeout', [`${3 * minutes + 10}m`, 'sh', '-c', 'while :; do :; done'], { stdio: 'ignore', detached: true }),
  );
  const client = stage.client(minutes * 60 + crashes * 600);
  try {
    await crashAtRandom(stage, extent);
  } finally {
    for (const loop of loops) loop.kill();
    await client.stop();
  }
  const report = await client.report;
  const fenced = stage.testbed.fenceLog().filter(({ at, operation }) => at > since && operation.startsWith('Power'));
  stage.say(describeReport(report, fenced));
  expect(fenced.length === 0 && report.missing === 0, 'a node was fenced, or rows are lost');
}

/** Divides the time into equal periods. Each period but the last ends with a crash, up to a third of a period early. */
async function crashAtRandom(stage: Stage, { minutes, crashes, seed }: Extent): Promise<void> {
  const random = seeded(seed);
  const periodMs = (minutes * 60_000) / (crashes + 1);
  const startMs = performance.now();
  let primaryCrashes = 0;
  stage.say(`seed ${seed}`);
  for (let n = 1; n <= crashes; n++) {
    const primary = await keepBusy(stage, startMs + n * periodMs - between(random, 0, periodMs / 3));
    const crash = pick(random, crashKinds);
    stage.say(`crash ${n}: ${crash.name} of the ${crash.on}`);
    await awaitReaction(stage, primary, crash);
    if (crash.on === 'primary') primaryCrashes++;
  }
  await keepBusy(stage, startMs + minutes * 60_000);
  const reports = await countWatcherReports(stage);
  stage.say(`${reports} reports of the watcher for ${primaryCrashes} crashes of a primary`);
  expect(reports <= primaryCrashes, 'the watcher has made a false report');
}

/**
 * Runs pgbench until a time, and for at least 10 s, on a healthy region. The region must keep its primary. Returns that
 * primary.
 */
async function keepBusy(stage: Stage, endMs: number): Promise<string> {
  const primary = primaryOf(await untilHealthy(stage, 400)) ?? '';
  const seconds = Math.max(10, Math.round((endMs - performance.now()) / 1000));
  const isUnchanged = async (): Promise<boolean | undefined> => {
    await sleep(2000);
    const seen = await stage.look();
    return seen && primaryOf(seen) === primary && seen.failures.length === 0;
  };
  await staysWhile(`${primary} is the primary, without a failure`, isUnchanged, () =>
    stage.must(primary, ['sh', '-c', `${pgbench} -c 4 -T ${seconds} postgres`], { timeoutMs: (seconds + 120) * 1000 }),
  );
  return primary;
}

async function awaitReaction(stage: Stage, primary: string, { on, script }: Crash): Promise<void> {
  const standby = stage.otherThan(primary);
  const node = on === 'primary' ? primary : standby;
  const readLast = async () => readLastFailure((await stage.look())?.attributes[node])?.at ?? 0;
  const before = await readLast();
  await shell(stage, node, script);
  await waitUntil('the failure is recorded', async () => (await readLast()) > before, 240);
  await waitForPrimary(stage, on === 'primary' ? standby : primary);
}

async function countWatcherReports(stage: Stage): Promise<number> {
  const logs = await Promise.all(stage.nodes.map((node) => shell(stage, node, 'journalctl -b -o cat -u cfha-watcher')));
  return logs.join('').match(/reporting it|killing the server|without a delay/g)?.length ?? 0;
}
