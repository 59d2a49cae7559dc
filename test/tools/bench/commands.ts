// How long an administrator waits for the commands that read the nodes: this build beside 1.2.0, which reads them by
// shell. Each version builds its own region on the same servers, and runs on the administrator's host.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { figure, type Report } from '../../harness/figures.ts';
import { checkOutRelease } from '../../harness/packages/upgrade.ts';
import { begin, untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { waitUntil } from '../../harness/waiting.ts';

const peerVersion = '1.2.0';

/** `most`: the goal, as a part of the peer's time. */
const bootstrap = { words: ['bootstrap'], most: 0.6 };
const readings = [
  { words: ['verify', '--static'], most: 0.4 },
  { words: ['apply', '--plan'], most: 0.4 },
  { words: ['status'], most: 0.5 },
];

type Row = typeof bootstrap;

const buildArgv = ({ cfha, region }: Stage, [command = '', ...options]: readonly string[]): readonly string[] => [
  cfha,
  command,
  region.path,
  ...options,
];

/** Throws unless the command exits with 0. */
async function measureSeconds(stage: Stage, { words }: Row): Promise<number> {
  const began = performance.now();
  await stage.must('admin', buildArgv(stage, words));
  return (performance.now() - began) / 1000;
}

async function measureVersion(stage: Stage, rounds: number): Promise<ReadonlyMap<Row, readonly number[]>> {
  await begin(stage, 'bare');
  const seconds = new Map([[bootstrap, [await measureSeconds(stage, bootstrap)]]]);
  await untilHealthy(stage, 60);
  // The watchers of a new region need some time for their first measurements.
  for (const { words } of readings) {
    const passes = async (): Promise<boolean> => (await stage.on('admin', buildArgv(stage, words))).code === 0;
    await waitUntil(`cfha ${words.join(' ')} exits with 0`, passes, 180);
  }
  for (let round = 0; round < rounds; round++)
    for (const row of readings) seconds.set(row, [...(seconds.get(row) ?? []), await measureSeconds(stage, row)]);
  return seconds;
}

export async function benchCommands(stage: Stage, rounds: number): Promise<Report> {
  stage.say(`building cfha ${peerVersion}`);
  const checkout = checkOutRelease(peerVersion);
  execFileSync(join(checkout, 'scripts/with-node'), [join(checkout, 'scripts/build.ts')]);
  const peer = await measureVersion({ ...stage, cfha: join(checkout, 'dist/cfha') }, rounds);
  const ours = await measureVersion(stage, rounds);
  const figures = [bootstrap, ...readings].map((row) => {
    const goal = {
      text: `at most ${row.most} of ${peerVersion}`,
      met: ({ ratio }: { ratio: number }): boolean => ratio <= row.most,
    };
    return figure({ name: row.words.join(' '), unit: 's', goal }, ours.get(row) ?? [], peer.get(row) ?? []);
  });
  return { bench: 'commands', figures };
}
