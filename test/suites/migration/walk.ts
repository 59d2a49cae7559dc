// `cfha migrate` and `cfha adopt`, there and back, on one region that was built by hand. No step judges a duration.
import { buildByHand } from '../../harness/migration/by-hand.ts';
import {
  agentOf,
  expectSameServers,
  install,
  rowsOn,
  untilMonitored,
  type AgentName,
} from '../../harness/migration/words.ts';
import { expectPlanOnHosts } from '../../harness/region/node-contents.ts';
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import type { Step } from '../../harness/suite/chain.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { described, readCib, run } from './adoption.ts';

/** Needs bare nodes, so the walk is the first chain of its suite. */
export async function beginWalk(stage: Stage): Promise<void> {
  await buildByHand(stage);
  await Promise.all(stage.nodes.map((node) => install(stage, node)));
}

export async function migrateTo(stage: Stage, agent: AgentName, ...options: readonly string[]): Promise<void> {
  await expectSameServers(stage, async (primary) => {
    const argv = ['cfha', 'migrate', 'postgresql', '--yes', ...options];
    await expectPlanOnHosts(stage, /^1\. /m, () => stage.must(primary, [...argv, '--plan']));
    stage.say(await stage.must(primary, argv, { timeoutMs: 900_000 }));
    await untilMonitored(stage, agent);
  });
}

async function adoptWithRestart(stage: Stage): Promise<void> {
  const rows = Math.max(...(await Promise.all(stage.nodes.map((node) => rowsOn(stage, node)))));
  expect(rows > 0, 'the region has no rows to compare');
  await expectPlanOnHosts(stage, /password_auth|cfpgsql/, () => run(stage, 0, ['adopt', '--plan']));
  await run(stage, 0, ['adopt', '--restart']);
  await untilHealthy(stage, 240);
  expect((await agentOf(stage)) === 'ocf:custom:cfpgsql', 'another agent');
  for (const node of stage.nodes)
    await waitUntil(`${node} has ${rows} rows`, async () => (await rowsOn(stage, node)) === rows, 240);
}

export const walk: readonly Step<Stage>[] = [
  {
    name: 'cfha migrate and --back change the agent, and keep the servers and every row',
    covers: ['migrate', 'migrate --back', 'migrate --plan'],
    play: async (stage) => {
      await migrateTo(stage, 'ocf:custom:cfpgsql');
      await migrateTo(stage, 'ocf:heartbeat:pgsql', '--back');
    },
  },
  described,
  {
    name: 'cfha adopt keeps every row, and --release restores the former configuration',
    covers: ['adopt --restart', 'adopt --release', 'adopt --plan'],
    play: async (stage) => {
      const former = await readCib(stage);
      await adoptWithRestart(stage);
      await expectSameServers(stage, () => run(stage, 0, ['adopt', '--release']));
      const present = await readCib(stage);
      expect(present === former, `the configuration differs\nbefore: ${former}\nafter: ${present}`);
    },
  },
];
