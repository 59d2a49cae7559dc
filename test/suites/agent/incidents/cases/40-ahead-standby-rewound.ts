// Three nodes: a standby has WAL beyond the point where the new primary's timeline begins.
import type { Cluster } from '../../../../harness/agent/cluster.ts';
import {
  act,
  configure,
  join_,
  leave,
  monitor,
  ownConfiguration,
  vip,
  work,
  type Step,
} from '../../../../harness/agent/scenario.ts';
import { quick, three } from '../../../../harness/agent/scenarios/pairs.ts';
import { beside } from '../../../../harness/agent/scenarios/parted.ts';
import { expect, waitUntil } from '../../../../harness/waiting.ts';
import type { ServersCase, ServersContext } from '../case.ts';

/** n1 sends WAL to n3 but not to n2, and is lost. Then `steps` happen, and n2 is promoted. */
async function promoteBehind({ cluster }: ServersContext, steps: readonly Step[]): Promise<Cluster> {
  const region = await cluster({ nodes: three, parameters: { rejoin: 'rewind', ...beside } });
  await region.does(...three.flatMap((node) => [configure(node, 'full_page_writes = on'), ownConfiguration(node)]));
  await region.must(0, ...quick('n2', 'n3'));
  await region.does(act('stop', 'n2'), work('n1'), work('n1'), leave('n1'), vip(undefined), ...steps);
  await region.must(0, act('start', 'n2'), act('promote', 'n2'), vip('n2'), work('n2'));
  return region;
}

/** Repeats the question until its answer is yes. The error of a timeout has the output of the agent on n3. */
const untilOnAhead = (region: Cluster, what: string, question: () => Promise<boolean>) =>
  waitUntil(what, question, 120).catch((error: unknown) => {
    throw new Error(`${String(error)}\n${region.printed('n3').slice(-3000)}`);
  });

async function startAndRewind(region: Cluster): Promise<void> {
  await untilOnAhead(region, 'n3 streams from n2', async () => {
    const [code] = await region.does(act('start', 'n3'));
    if (code !== 0) await region.does(act('stop', 'n3'));
    await region.does(monitor('n2'));
    return region.attribute('n3', 'data-status') === 'STREAMING|ASYNC';
  });
  expect(region.printed('n3').includes('step: rewind'), 'n3 was not rewound');
}

export const cases: readonly ServersCase[] = [
  {
    number: 40,
    kind: 4,
    setup: 'servers',
    title: 'a stopped standby is ahead of the new primary’s fork: its start rewinds it, and it follows',
    play: async (context) => {
      const region = await promoteBehind(context, [act('stop', 'n3'), leave('n3')]);
      await region.does(join_('n3'));
      await startAndRewind(region);
      return 'n3 is rewound to the fork, and receives the WAL of n2.';
    },
  },
  {
    number: 40,
    kind: 4,
    setup: 'servers',
    title: 'a running standby is ahead of the new primary’s fork: it is restarted, rewound, and follows',
    play: async (context) => {
      const region = await promoteBehind(context, []);
      await untilOnAhead(region, 'the WAL receiver of n3 idles', async () => {
        const states = await region.ask<{ state: string }>('n2', 'select state from pg_stat_replication');
        return states[0]?.state === 'startup';
      });
      await untilOnAhead(region, 'the monitor of n3 fails', async () => {
        const [, code] = await region.does(monitor('n2'), monitor('n3'));
        return code === 1;
      });
      expect(region.printed('n3').includes('CANNOT_FOLLOW'), region.printed('n3').slice(-2000));
      await region.must(0, act('stop', 'n3'));
      await startAndRewind(region);
      return 'The monitor of n3 reports CANNOT_FOLLOW, its next start rewinds it, and it streams from n2.';
    },
  },
];
