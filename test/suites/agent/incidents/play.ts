// The cases of the reports as tests, and the results for their table.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { endCluster, makeCluster, type Cluster } from '../../../harness/agent/cluster.ts';
import type { Rig } from '../../../harness/agent/side.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { say, type Case as Test } from '../../../harness/suite/case.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { levelOf, type Case, type FunctionCase, type ServersCase, type TestbedCase } from './case.ts';
import { watchRegion, type Change } from './region.ts';
import type { Result } from './result.ts';

/** The results of the tests that this process has played. */
export const results: Result[] = [];

const minutes = { function: 1, servers: 5, testbed: 15 } as const;

export const labelOf = ({ number, kind, setup, title }: Case): string =>
  `${String(number).padStart(2, '0')} (kind ${kind}, ${setup}) ${title}`;

/** Returns the test of a case, which adds a result. `play` returns what happens now. */
function testOf<World>(one: Case, play: (world: World) => Promise<string>): Test<World> {
  const { number, kind, setup, title } = one;
  return {
    name: labelOf(one),
    level: levelOf(one),
    play: async (world) => {
      const start = performance.now();
      const outcome = await limitTime(minutes[setup], () => play(world)).then(
        (now) => ({ good: true, now }),
        (error: unknown) => ({ good: false, now: error instanceof Error ? error.message : String(error) }),
      );
      const seconds = (performance.now() - start) / 1000;
      results.push({ number, kind, setup, title, seconds, ...outcome });
      if (outcome.good) say(`     ${outcome.now}`);
      return outcome.good ? [] : [outcome.now];
    },
  };
}

async function limitTime(limit: number, play: () => Promise<string>): Promise<string> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`not ended within ${limit} minutes`)), limit * 60_000);
  });
  try {
    return await Promise.race([play(), late]);
  } finally {
    clearTimeout(timer);
  }
}

export const functionTest = (one: FunctionCase): Test<undefined> => testOf(one, () => one.play({ say }));

export type Servers = Readonly<{ rig: Rig; folder: string; clusters: Cluster[] }>;

export function openServers(rig: Rig, n: number): Servers {
  const folder = join(rig.root, `c${n}`);
  mkdirSync(folder);
  return { rig, folder, clusters: [] };
}

export async function closeServers({ clusters }: Servers): Promise<void> {
  for (const cluster of clusters) await endCluster(cluster);
}

export const serversTest = (one: ServersCase): Test<Servers> =>
  testOf(one, async ({ rig, folder, clusters }) => {
    const lines: string[] = [];
    const cluster: Parameters<ServersCase['play']>[0]['cluster'] = async (spec) => {
      const made = await makeCluster(rig, join(folder, String(clusters.length)), spec);
      clusters.push(made);
      return made;
    };
    try {
      return await one.play({ folder, cluster, say: (line) => lines.push(line) });
    } finally {
      lines.forEach(say); // at once: another test is played meanwhile
    }
  });

/** Each on a fresh and healthy region. */
export const regionTest = (one: TestbedCase): RegionCase => ({
  ...testOf(one, (stage: Stage) => playOnRegion(stage, one)),
  ...(one.suite === 'trixie' ? { suite: one.suite } : {}),
  mode: one.mode ?? 'async',
});

async function playOnRegion(stage: Stage, one: TestbedCase): Promise<string> {
  const { region, end } = await watchRegion(stage);
  try {
    return await one.play({ say, region });
  } catch (error) {
    say(region.changes().map(changeText).join('\n'));
    throw error;
  } finally {
    await end();
  }
}

function changeText({ seconds, node, name, value }: Change): string {
  return `  ${seconds.toFixed(1).padStart(6)} s  ${node}  ${name} ${value}`;
}
