// A region whose processors are used three times over, with crashes of the primary in between.
import { spawn } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitForPrimary } from '../endings/until.ts';
import { bin, data, shell } from '../endings/words.ts';
import { primaryOf } from '../scenarios/seen.ts';
import { untilHealthy, type Stage } from '../scenarios/stage.ts';
import { describeReport } from '../scenarios/survived.ts';
import { expect, staysWhile } from '../scenarios/waiting.ts';

type Extent = Readonly<{ minutes: number; crashes: number }>;

const pgbench = `cd /; runuser -u postgres -- ${bin}/pgbench`;

/** Throws if a node is fenced, an acknowledged row is lost, or the primary changes without a crash. */
export async function saturate(stage: Stage, { minutes, crashes }: Extent): Promise<void> {
  const since = new Date().toISOString();
  await shell(stage, primaryOf(await untilHealthy(stage, 180)) ?? '', `${pgbench} -iq postgres`);
  const loops = Array.from({ length: 3 * availableParallelism() }, () =>
    spawn('timeout', [`${3 * minutes + 10}m`, 'sh', '-c', 'while :; do :; done'], { stdio: 'ignore' }),
  );
  const client = stage.client(minutes * 60 + crashes * 600);
  try {
    const seconds = Math.round((minutes * 60) / (crashes + 1));
    for (let n = 0; n < crashes; n++) await crashPrimary(stage, await keepBusy(stage, seconds));
    await keepBusy(stage, seconds);
  } finally {
    for (const loop of loops) loop.kill();
    await client.stop();
  }
  const report = await client.report;
  const fenced = stage.testbed.fenceLog().filter(({ at, operation }) => at > since && operation.startsWith('Power'));
  stage.say(describeReport(report, fenced));
  expect(fenced.length === 0 && report.missing === 0, 'a node was fenced, or rows are lost');
}

/** Runs pgbench on a healthy region, which must keep its primary. Returns that primary. */
async function keepBusy(stage: Stage, seconds: number): Promise<string> {
  const primary = primaryOf(await untilHealthy(stage, 400)) ?? '';
  const isUnchanged = async (): Promise<boolean> => {
    await sleep(2000);
    const seen = await stage.look();
    return seen === undefined || (primaryOf(seen) === primary && seen.failures.length === 0);
  };
  await staysWhile(`${primary} is the primary, without a failure`, isUnchanged, () =>
    stage.must(primary, ['sh', '-c', `${pgbench} -c 4 -T ${seconds} postgres`], { timeoutMs: (seconds + 120) * 1000 }),
  );
  return primary;
}

async function crashPrimary(stage: Stage, primary: string): Promise<void> {
  await shell(stage, primary, `kill -KILL $(head -n1 ${data}/postmaster.pid)`);
  await waitForPrimary(stage, stage.otherThan(primary));
}
