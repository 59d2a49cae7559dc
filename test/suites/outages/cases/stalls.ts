// Each profile survives the stall that docs/operate/tuning.md promises, with all packets dropped.
import { calculateStallTimes } from '../../../../region/inventory/corosync-timeouts.ts';
import { totemUpdateArgv } from '../../../../lib/pacemaker/pcs.ts';
import type { Kind } from '../../../harness/region/region-file.ts';
import { expectBootstrap, untilHealthy, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { shell } from '../../../harness/region/words.ts';
import { whileUndisturbed } from '../../../harness/region/writing.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { sleep } from '../../../harness/testbed/processes.ts';
import { stallNode, type Stall } from '../../../harness/testbed/stall.ts';
import { expect } from '../../../harness/waiting.ts';

type Profile = NonNullable<Kind['failover']>;

/**
 * For this time after a link's failure, knet gives the link a longer timeout. A stall within that time would prove
 * nothing.
 */
const knetBackoffMs = 10_000;

/** Returns how often each node has joined the cluster, and whether it is a member. */
const readMembership = (stage: Stage, node: string): Promise<string> =>
  shell(stage, node, 'corosync-cmapctl runtime.members | grep -E "join_count|status"');

async function expectNoNodeLost(stage: Stage, node: string, stall: Stall): Promise<void> {
  const peer = stage.otherThan(node);
  const before = await readMembership(stage, peer);
  const lasted = await stallNode(stage.testbed.layout, node, stall);
  stage.say(`     ${node}: ${stall.kind} for ${lasted} s`);
  await sleep(knetBackoffMs);
  expect((await readMembership(stage, peer)) === before, `${peer} has lost ${node}`);
  await untilHealthy(stage, 120);
}

/** Stalls the primary and each standby in both ways. */
export async function surviveStalls(stage: Stage, failover: Profile): Promise<void> {
  const seconds = calculateStallTimes({ nodes: stage.nodes, cluster: { failover } }).survived;
  await whileUndisturbed(stage, `stalls of ${seconds} s`, async () => {
    for (const kind of ['cable', 'stun'] as const)
      for (const node of stage.nodes) await expectNoNodeLost(stage, node, { kind, seconds });
  });
}

export const stallCases = (['normal', 'safe', 'fast'] as const).map((failover): RegionCase => ({
  name: `stall: the profile ${failover} loses no node within its tolerance`,
  level: 'full',
  play: async (stage) => {
    // The preflight refuses a new short token timeout on a busy machine.
    if (failover === 'fast') await stage.must(stage.nodes[0], totemUpdateArgv({ token: '1000' }));
    const text = stage.region.text.replace('failover: normal', `failover: ${failover}`);
    await expectBootstrap(withRegionFile(stage, 'profile.yaml', text), 0);
    await surviveStalls(stage, failover);
  },
}));
