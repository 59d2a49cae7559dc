// Lets the drills observe a region, and judge whether it is healthy.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { DrillContext, DrillSystem } from '../drills/system.ts';
import { clusterLogPatterns } from '../measure/phases.ts';
import { collectFacts } from '../static/facts-collection.ts';
import type { CibFacts } from '../static/facts.ts';
import type { NodeState, RegionSituation } from './drill.ts';
import { findAgreedPrimary, describeRegion, hasRebooted, findRegionProblems } from './observation.ts';
import { observeRegion } from './node-states.ts';
import { buildRegionSituation } from './situation.ts';

export type RegionSystem = DrillSystem<RegionSituation, NodeState>;

type RegionSystemOptions = {
  readonly context: DrillContext;
  readonly resource: string | undefined;
  readonly database: string;
  readonly onNode: string | undefined;
};

export function createRegionSystem(options: RegionSystemOptions, { view }: CibFacts): RegionSystem {
  const { context } = options;
  return {
    subject: 'region',
    context,
    observe: () => observeRegion(context.hosts, view.resource),
    problems: (states, { nodes }) => findRegionProblems(states, nodes),
    primaryIn: findAgreedPrimary,
    rebooted: (states, before) => Object.keys(states).filter((name) => hasRebooted({ states, before }, name)),
    describe: describeRegion,
    waitUntilHealthy: () => waitUntilHealthy(options),
    hasGates: false,
    journal: {
      services: 'pacemaker|corosync|IPaddr2|cfpgsql|pgsql|stonith',
      signs: clusterLogPatterns,
      vip: view.vip?.id,
    },
    limits: { firstWrites: 50, scriptSeconds: 30, healthySeconds: 180, silenceMs: 1000 },
  };
}

const healthyLimitSeconds = 90;

async function waitUntilHealthy(options: RegionSystemOptions): Promise<RegionSituation | string> {
  for (const end = monotonicMs() + healthyLimitSeconds * 1000; ; await sleep(1000)) {
    const situation = await readSituation(options).catch(describeOperationalError);
    if (typeof situation !== 'string' || monotonicMs() > end) return situation;
  }
}

function describeOperationalError(error: unknown): string {
  if (error instanceof OperationalError) return error.message;
  throw error;
}

async function readSituation({
  context,
  resource,
  database,
  onNode,
}: RegionSystemOptions): Promise<RegionSituation | string> {
  const facts = await collectFacts(context.hosts, resource);
  const { view } = facts.cib;
  const states = await observeRegion(context.hosts, view.resource);
  const names = view.nodes.map(({ name }) => name);
  const problems = findRegionProblems(states, names);
  const situation = buildRegionSituation({ ...facts, database, onNode });
  return situation === undefined || problems.length > 0
    ? `the region is not healthy: ${problems.join(', ')}`
    : situation;
}
