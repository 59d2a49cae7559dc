// Lets the drills observe a region, and judge whether it is healthy.
import type { Hosts } from '../../lib/host/hosts.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { listFenceSecrets } from '../../lib/pacemaker/fencing/device.ts';
import type { CibFacts } from '../../status/facts/cib-facts.ts';
import { pollUntilGood } from '../drills/polling.ts';
import type { DrillContext, SystemUnderTest } from '../drills/system.ts';
import { clusterLogPatterns } from '../measure/phases.ts';
import { listFenceDevices } from '../../status/facts/cib-queries.ts';
import { inspectNodes, readCibFromAnyNode } from '../static/inspection.ts';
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
    waitUntilHealthy: () => pollWhileUnhealthy(() => readDrillBaseline(options)),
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

/** Returns the first reading that is not the description of a problem; after the time limit, the last description. */
function pollWhileUnhealthy<Reading>(read: () => Promise<Reading | string>): Promise<Reading | string> {
  return pollUntilGood({
    read: () => read().catch(describeOperationalError),
    isGood: (reading) => typeof reading !== 'string',
    seconds: maxHealthWaitSeconds,
  });
}

function describeOperationalError(error: unknown): string {
  if (error instanceof OperationalError) return error.message;
  throw error;
}

const describeProblems = (problems: readonly string[]): string =>
  `the region is not healthy: ${[...new Set(problems)].join(', ')}`;

/** Returns the CIB of the healthy region, or why the region has not become healthy. */
export function waitForHealthyCib(hosts: Hosts, resource: string | undefined): Promise<CibFacts | string> {
  return pollWhileUnhealthy(() => readHealthyCib(hosts, resource));
}

async function readHealthyCib(hosts: Hosts, resource: string | undefined): Promise<CibFacts | string> {
  const { cib } = await readCibFromAnyNode(hosts, resource);
  const { view } = cib;
  const names = view.nodes.map(({ name }) => name);
  // The caller takes the roles from `view`, which is outdated if the region recovers before the nodes are observed.
  const problems = [...findRegionProblems(await observeRegion(hosts, view.resource), names), ...findViewProblems(view)];
  return problems.length > 0 ? describeProblems(problems) : cib;
}

/** The facts cost each node dozens of programs, so they are not collected from a region that is still recovering. */
async function readDrillBaseline(options: RegionSystemOptions): Promise<RegionBaseline | string> {
  const { context, resource, database, onNode } = options;
  const healthy = await readHealthyCib(context.hosts, resource);
  if (typeof healthy === 'string') return healthy;
  const facts = await inspectNodes(context.hosts, resource);
  const problems = findViewProblems(facts.cib.view);
  if (problems.length > 0) return describeProblems(problems);
  return buildRegionBaseline({ ...facts, database, onNode }) ?? describeProblems(['no standby can be promoted']);
}
