// Every platform, from bare servers through the failures to a migration.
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
import { casesOf } from '../../harness/suite/chain.ts';
import { root } from '../../harness/checkout.ts';
import { logKey } from './el/diagnosis.ts';
import { listElSteps, refuseWithoutContrib } from './el/steps.ts';

type Cell = RegionCase & Readonly<{ platform: Platform }>;

let builtPackages: Packages | undefined;
const buildPackagesOnce = (): Packages => (builtPackages ??= makePackages(root));

function adaptStage(stage: Stage, platform: Platform): Stage {
  const text = addFeedKeys(stage)
    .replace('synchronous_standbys: 1', 'synchronous_standbys: 2')
    .replace('failover: normal', 'failover: safe, failure_timeout: 20')
    .replace('postgres:\n', platform.shape ? `$&  ${logKey}\n` : '$&');
  return platform.adapt(withRegionFile(stage, 'matrix.yaml', text));
}

function listSteps({ nodes, shape }: Platform): readonly (readonly Step[])[] {
  if (shape === undefined) return listChains(nodes, []);
  return [
    ...listChains(nodes, listElSteps(shape)),
    [{ name: 'missing contrib', play: (stage) => refuseWithoutContrib(stage, shape) }],
  ];
}

function listCells(platform: Platform, chain: readonly Step[]): readonly Cell[] {
  const { name, suite, nodes } = platform;
  const context = { platform, buildPackages: buildPackagesOnce };
  const steps = chain.map((step) => ({
    name: step.name,
    play: async (stage: Stage) => stage.say((await step.play(adaptStage(stage, platform), context)) ?? ''),
  }));
  return casesOf({ name, level: 'full', steps }).map((one, index) => ({
    ...one,
    platform,
    suite,
    nodes,
    level: platform.isInGate && chain[index]?.isInGate ? 'release' : 'full',
    chain: `${name}: ${chain[0]?.name ?? ''}`,
    mode: nodes === 2 ? 'sync' : 'quorum',
  }));
}

/** Each platform has its own testbed, and `--jobs` platforms play at a time. */
async function playPlatforms(cells: readonly Cell[], options: Options): Promise<Counts> {
  const counts: Counts[] = [];
  await inLanes([...platforms.entries()], options.jobs ?? 1, async ([index, platform]) => {
    if (isOutOfTime(options)) return;
    const own = cells.filter((cell) => cell.platform === platform);
    counts.push(await onTestbed()(own, { ...options, name: `${options.name ?? 'matrix'}${index}` }));
  });
  return sum(counts);
}

await runSuite({
  cases: platforms.flatMap((platform) => listSteps(platform).flatMap((chain) => listCells(platform, chain))),
  play: playPlatforms,
});
