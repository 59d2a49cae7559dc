// Three regions and a pair of sites on one testbed, in one status and on one screen.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { median } from '../../harness/figures.ts';
import { stageOfRegion } from '../../harness/region/several.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { clearArchiveFindings } from '../../harness/sites/mirror.ts';
import { layOut, pairOn, sites } from '../../harness/sites/pair.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { expect, untilFits, waitUntil } from '../../harness/waiting.ts';

/** Returns the path of the fleet file. The pair has db1 and db2, the regions db3 to db8. */
async function buildFleet(stage: Stage): Promise<string> {
  const pair = pairOn({ ...stage.testbed, nodes: () => sites }, { guarded: false, interval: 60 }, stage.say);
  await layOut(pair);
  for (const node of sites) await pair.sh(node, 'cfha sites install');
  await pair.sh('db2', 'pgsql-standby-initialize');
  await clearArchiveFindings(pair);
  for (const node of sites) await pair.sh(node, 'cfha serve --install --allow 10.0.0.0/8');
  const regions = [1, 2, 3].map((n) =>
    stageOfRegion(stage, n, { name: `dc${n}`, change: (text) => `${text}monitoring: { allow: [10.77.0.0/24] }\n` }),
  );
  for (const { code, stdout, stderr } of await Promise.all(regions.map((region) => region.bootstrap())))
    expect(code === 0, `cfha bootstrap: exit code ${code}\n${stdout}${stderr}`);
  const file = join(stage.region.folder, 'fleet.yaml');
  writeFileSync(
    file,
    JSON.stringify({
      regions: { global: sites, ...Object.fromEntries(regions.map(({ name, nodes }) => [name, nodes])) },
    }),
  );
  return file;
}

async function watchPlug(stage: Stage, status: readonly string[]): Promise<void> {
  const tmux = (...words: readonly string[]) =>
    stage.must('admin', ['tmux', '-S', join(stage.region.folder, 'tmux'), ...words]);
  const untilScreen = (text: RegExp) =>
    waitUntil(
      `the screen has ${text.source}`,
      () => tmux('capture-pane', '-p').then((screen) => text.test(screen) && screen.trimEnd()),
      240,
    );
  await tmux('new-session', '-d', '-x', '80', '-y', '24', ...status, '--watch');
  try {
    await untilScreen(/dc2 +healthy +primary db5/);
    const began = performance.now();
    const [, screen] = await Promise.all([
      stage.testbed.power('off', 'db5'),
      untilScreen(/dc2 +NOT WRITABLE .*detection of db5/),
    ]);
    stage.say(
      `${screen}\n     the pulled plug is on the screen after ${((performance.now() - began) / 1000).toFixed(1)} s (goal 2 s)`,
    );
    await untilScreen(/fencing of db5/);
    await tmux('send-keys', 's');
    stage.say(await untilScreen(/worst first[^]*\n\ndc3 [^]*the primary is db6/));
  } finally {
    await tmux('send-keys', 'q');
  }
}

export const fleetCase: RegionCase = {
  name: 'fleet: one status of three regions and a pair while a region is dark; --watch names the phases',
  level: 'full',
  nodes: 8,
  play: async (stage) => {
    installPackages({ tmux: '/usr/bin/tmux' });
    const status = [stage.cfha, 'status', '--fleet', await buildFleet(stage)];
    await untilFits(
      'all are healthy',
      () => stage.on('admin', status),
      ({ code }) => code === 0,
    );
    for (const node of ['db7', 'db8']) await stage.testbed.power('off', node);
    const seconds: number[] = [];
    for (let round = 0; round < 5; round++) {
      const began = performance.now();
      const { code, stdout } = await stage.on('admin', status);
      seconds.push((performance.now() - began) / 1000);
      expect(
        code === 1 &&
          /^global +healthy.*\ndc1 +healthy.*\ndc2 +healthy.*\ndc3 +NO ANSWER.*(within 0.5 s|UNREACH)/.test(stdout),
        `exit code ${code}\n${stdout}`,
      );
    }
    stage.say(`     status of all with one region dark: ${median(seconds).toFixed(2)} s, the median of 5 (goal 1.5 s)`);
    await watchPlug(stage, status);
  },
};
