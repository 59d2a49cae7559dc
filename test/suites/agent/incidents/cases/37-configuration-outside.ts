// A former primary that died and is rewound: its recovery needs the configuration, which is not among the data.
import type { Cluster } from '../../../../harness/agent/cluster.ts';
import { act } from '../../../../harness/agent/scenario.ts';
import { beside, parted } from '../../../../harness/agent/scenarios/parted.ts';
import { expect, waitUntil } from '../../../../harness/waiting.ts';
import type { ServersCase } from '../case.ts';

/** Starts n1 as often as Pacemaker would, until it receives the WAL of n2. */
export async function untilRejoined(cluster: Cluster): Promise<void> {
  const receives = async (): Promise<boolean> => {
    const [code] = await cluster.does(act('start', 'n1'));
    if (code !== 0) await cluster.does(act('stop', 'n1'));
    const seen = await cluster.look('n1');
    return seen.inRecovery === true && seen.receiving === true;
  };
  await waitUntil('n1 is a standby that receives', receives, 120).catch((error: unknown) => {
    throw new Error(`${String(error)}\n${cluster.printed('n1')}`);
  });
}

export const cases: readonly ServersCase[] = [
  {
    number: 37,
    kind: 6,
    setup: 'servers',
    title: 'a crashed former primary with its configuration outside the data is rewound, and follows',
    play: async ({ cluster }) => {
      const pair = await cluster({ parameters: { rejoin: 'rewind', ...beside } });
      await pair.does(...parted);
      expect((await pair.look('n2')).inRecovery === false, 'n2 is no primary');
      await untilRejoined(pair);
      expect(pair.printed('n1').includes('step: rewind'), 'n1 was not rewound');
      return 'n1 is recovered, rewound, and receives the WAL of n2.';
    },
  },
];
