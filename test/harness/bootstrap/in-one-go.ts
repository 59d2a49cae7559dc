// The case of an undisturbed bootstrap, which is played on each Debian release.
import { keepBootstrapped, untilHealthy, type Stage } from '../region/stage.ts';
import type { RegionCase } from '../suite/on-testbed.ts';
import { expect } from '../waiting.ts';
import { endOf, runBootstrap } from './events.ts';
import { exposed, placesWith, secretsOf, watchCommandLines } from './secrets.ts';

export const inOneGo: RegionCase = {
  name: 'bare servers become a healthy region; a second run executes nothing; passwords are nowhere to be seen',
  from: 'bare',
  level: 'release',
  covers: ['bootstrap'],
  ends: 'otherwise',
  play: async (stage) => {
    const secrets = secretsOf(stage);
    const watch = watchCommandLines(secrets);
    const start = performance.now();
    const made = await runBootstrap(stage).finally(() => watch.stop());
    expect(made.code === 0, `cfha bootstrap: exit code ${String(made.code)}\n${made.stderr}${failure(made.events)}`);
    stage.say(`bootstrap took ${((performance.now() - start) / 1000).toFixed(0)} s`);
    stage.say((await untilHealthy(stage, 30)).text);
    await secondRun(stage);
    await secretsKept(stage, { lines: watch.stop(), samples: watch.samples() });
    await keepBootstrapped(stage);
  },
};

export function failure(events: readonly object[]): string {
  return events
    .slice(-5)
    .map((event) => JSON.stringify(event))
    .join('\n');
}

export async function secondRun(stage: Stage): Promise<void> {
  const again = await runBootstrap(stage);
  expect(again.code === 0, `second run: exit code ${String(again.code)}\n${again.stderr}`);
  const commands = again.events.filter(({ event }) => event === 'command');
  expect(commands.length === 0 && endOf(again)?.executed === 0, `second run executed: ${JSON.stringify(commands)}`);
}

type Watched = Readonly<{ lines: readonly string[]; samples: number }>;

async function secretsKept(stage: Stage, { lines, samples }: Watched): Promise<void> {
  const secrets = secretsOf(stage);
  expect(samples > 100, `the command lines were looked at only ${samples} times`);
  expect(lines.length === 0, `command lines held a password: ${hidden(lines, secrets).join('\n')}`);
  for (const node of stage.nodes) {
    const places = await placesWith(stage, node, secrets);
    stage.say(`${node}: passwords are in ${places.join(', ')}`);
    expect(places.length > 0, `${node}: the search finds not even the password files`);
    const wrong = await exposed(stage, node, places);
    expect(wrong.length === 0, `${node}: passwords are in ${wrong.join(', ')}`);
  }
  const log = await stage.on('admin', ['cat', '/var/log/cfha/bootstrap.log']);
  expect(!secrets.some((secret) => log.stdout.includes(secret)), 'the log of cfha holds a password');
}

function hidden(lines: readonly string[], secrets: readonly string[]): readonly string[] {
  return lines.map((line) => secrets.reduce((text, secret) => text.replaceAll(secret, '***'), line));
}
