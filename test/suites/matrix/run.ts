// Every platform, from bare servers through the failures to a migration. Prints the table of docs/start/support.md.
import { makePackages, type Packages } from '../../harness/packages/packages.ts';
import { addFeedKeys } from '../../harness/platforms/feed.ts';
import { platforms, type Platform } from '../../harness/platforms/platforms.ts';
import { listChains, type Step } from '../../harness/platforms/steps.ts';
import { withRegionFile, type Stage } from '../../harness/region/stage.ts';
import { inLanes, isOutOfTime } from '../../harness/suite/case.ts';
import { sum, type Counts } from '../../harness/suite/counts.ts';
import { onTestbed, type RegionCase } from '../../harness/suite/on-testbed.ts';
import type { Options } from '../../harness/suite/options.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { expect } from '../../harness/waiting.ts';
import { root } from '../../harness/checkout.ts';

type Cell = RegionCase & Readonly<{ platform: Platform }>;

const results = new Map<string, string>();
const failed = 'FAIL';
const nameCell = (platform: Platform, step: Step): string => `${platform.name}: ${step.name}`;

let builtPackages: Packages | undefined;
const buildPackagesOnce = (): Packages => (builtPackages ??= makePackages(root));

function adaptStage(stage: Stage, platform: Platform): Stage {
  const text = addFeedKeys(stage)
    .replace('synchronous_standbys: 1', 'synchronous_standbys: 2')
    .replace('failover: normal', 'failover: safe, failure_timeout: 20');
  return platform.adapt(withRegionFile(stage, 'matrix.yaml', text));
}

function defineCell(platform: Platform, step: Step, chain: readonly Step[]): Cell {
  const before = chain[chain.indexOf(step) - 1];
  const name = nameCell(platform, step);
  return {
    name,
    platform,
    level: 'full',
    suite: platform.suite,
    nodes: platform.nodes,
    chain: nameCell(platform, chain[0] ?? step),
    mode: platform.nodes === 2 ? 'sync' : 'quorum',
    play: async (stage) => {
      results.set(name, failed);
      const hasStart = before === undefined || (results.get(nameCell(platform, before)) ?? failed) !== failed;
      expect(hasStart, 'not played: a test before it has failed');
      const text = await step.play(adaptStage(stage, platform), { platform, packages: buildPackagesOnce() });
      results.set(name, text ?? 'ok');
    },
  };
}

/** Each platform has its own testbed, and `--jobs` platforms play at a time. */
async function playPlatforms(cells: readonly Cell[], options: Options): Promise<Counts> {
  // Before a stage takes the executable, because the build of the packages may replace it.
  buildPackagesOnce();
  const counts: Counts[] = [];
  await inLanes([...platforms.entries()], options.jobs ?? 1, async ([index, platform]) => {
    if (isOutOfTime(options)) return;
    const own = cells.filter((cell) => cell.platform === platform);
    counts.push(await onTestbed()(own, { ...options, name: `${options.name ?? 'matrix'}${index}` }));
  });
  return sum(counts);
}

function formatTable(): string {
  const steps = listChains(2).flat();
  const rows = [
    ['platform', ...steps.map(({ name }) => name)],
    ['---', ...steps.map(() => '---')],
    ...platforms.map((one) => [one.name, ...steps.map((step) => results.get(nameCell(one, step)) ?? '')]),
  ];
  return rows.map((row) => `| ${row.join(' | ')} |`).join('\n');
}

await runSuite({
  cases: platforms.flatMap((platform) =>
    listChains(platform.nodes).flatMap((chain) => chain.map((step) => defineCell(platform, step, chain))),
  ),
  play: playPlatforms,
  summary: formatTable,
});
