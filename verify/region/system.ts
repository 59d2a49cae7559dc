// Lets the drills observe a region, and judge whether it is healthy.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { listFenceSecrets } from '../../lib/pacemaker/fencing/device.ts';
import type { CibFacts } from '../../status/facts/cib-facts.ts';
import { pollUntilGood } from '../drills/polling.ts';
import type { DrillContext, SystemUnderTest } from '../drills/system.ts';
import { clusterLogPatterns } from '../measure/phases.ts';
import { listFenceDevices } from '../../status/facts/cib-queries.ts';
import { collectFacts } from '../static/facts-collection.ts';
import type { NodeState, RegionBaseline } from './drill.ts';
import { findAgreedPrimary, describeRegion, hasRebooted, findRegionProblems, findViewProblems } from './observation.ts';
import { observeRegion } from './node-states.ts';
import { buildRegionBaseline } from './situation.ts';

/** A region as the system under test of the drills. */
export type RegionSystem = SystemUnderTest<RegionBaseline, NodeState>;

type RegionSystemOptions = {
  readonly context: DrillContext;
  readonly resource: string | undefined;
  readonly database: string;
  readonly onNode: string | undefined;
};

export function createRegionSystem(options: RegionSystemOptions, cib: CibFacts): RegionSystem {
  const { context } = options;
  const { view } = cib;
  return {
    subject: 'region',
    context,
    observe: () => observeRegion(context.hosts, view.resource),
    problems: (states, { nodes }) => findRegionProblems(states, nodes),
    primaryIn: findAgreedPrimary,
    rebooted: (states, before) => Object.keys(states).filter((name) => hasRebooted({ states, before }, name)),
    describe: describeRegion,
    waitUntilHealthy: () => waitUntilHealthy(options),
    hasPacketFilters: false,
    secrets: listFenceSecrets(listFenceDevices(cib)),
    journal: {
      services: 'pacemaker|corosync|IPaddr2|cfpgsql|pgsql|stonith',
      signs: clusterLogPatterns,
      vip: view.vip?.id,
    },
    limits: { firstWrites: 50, scriptSeconds: 30, healthySeconds: 180, maxWriteGapMs: 1000 },
  };
}

const maxHealthWaitSeconds = 90;

function waitUntilHealthy(options: RegionSystemOptions): Promise<RegionBaseline | string> {
  return pollUntilGood({
    read: () => readDrillBaseline(options).catch(describeOperationalError),
    isGood: (baseline) => typeof baseline !== 'string',
    seconds: maxHealthWaitSeconds,
  });
}

function describeOperationalError(error: unknown): string {
  if (error instanceof OperationalError) return error.message;
  throw error;
}

async function readDrillBaseline({
  context,
  resource,
  database,
  onNode,
}: RegionSystemOptions): Promise<RegionBaseline | string> {
  const facts = await collectFacts(context.hosts, resource);
  const { view } = facts.cib;
  const states = await observeRegion(context.hosts, view.resource);
  const names = view.nodes.map(({ name }) => name);
  // The drill takes the nodes' roles from `view`, which was read before `states`. If the region recovered between the
  // two readings, those roles are outdated. So `view` must show a healthy region too.
  const problems = [...new Set([...findRegionProblems(states, names), ...findViewProblems(view)])];
  const baseline = buildRegionBaseline({ ...facts, database, onNode });
  return baseline === undefined || problems.length > 0 ? `the region is not healthy: ${problems.join(', ')}` : baseline;
}
