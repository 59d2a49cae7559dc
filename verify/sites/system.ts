// Lets the drills observe a pair of sites, judge whether it is healthy, and make the first site the primary again
// (failback).
import { runScript } from '../../lib/host/hosts.ts';
import { getOwn } from '../../lib/own-property.ts';
import { listFenceSecrets } from '../../lib/pacemaker/fencing/device.ts';
import { remoteCommand } from '../../sites/paths.ts';
import type { HostStates } from '../drills/drill.ts';
import { pollUntilGood } from '../drills/polling.ts';
import type { DrillResult } from '../drills/result.ts';
import type { DrillContext, SystemUnderTest } from '../drills/system.ts';
import type { PhaseLogPatterns } from '../measure/phases.ts';
import type { SiteView } from '../../sites/status/judge/site-view.ts';
import type { PairBaseline } from './drill-parts.ts';
import { acceptsWrites, describePair, isStreaming, findPairProblems } from './observation.ts';
import { listRebootedSites, type ObservedSite } from './observation.ts';
import { readSiteStatuses } from './pair-facts.ts';

/** A pair of sites as the system under test of the drills. */
export type PairSystem = SystemUnderTest<PairBaseline, ObservedSite>;

const siteLogPatterns: PhaseLogPatterns = [
  ['detected', / is down/],
  ['promoted', /promoting myself to primary|with the promotion|is the primary$/],
];

export function createPairSystem(context: DrillContext, baseline: PairBaseline): PairSystem {
  return {
    subject: 'pair',
    context,
    observe: () => readSiteStatuses(context.hosts),
    problems: findPairProblems,
    primaryIn: (states) => Object.keys(states).find((host) => acceptsWrites(getOwn(states, host))),
    rebooted: listRebootedSites,
    describe: describePair,
    waitUntilHealthy: () => waitUntilHealthy(context, baseline),
    failback: { proceed: (states) => continueFailback(states, context, baseline), notes: listFailbackNotes },
    hasPacketFilters: true,
    secrets: listFenceSecrets(baseline.fencing === undefined ? [] : [baseline.fencing]),
    journal: { services: 'cfha', signs: siteLogPatterns, vip: undefined },
    limits: { firstWrites: 30, scriptSeconds: 60, healthySeconds: 300, maxWriteGapMs: 2000 },
  };
}

const maxHealthWaitSeconds = 60;

async function waitUntilHealthy({ hosts }: DrillContext, baseline: PairBaseline): Promise<PairBaseline | string> {
  const problems = await pollUntilGood({
    read: async () => findPairProblems(await readSiteStatuses(hosts), baseline),
    isGood: (found) => found.length === 0,
    seconds: maxHealthWaitSeconds,
  });
  return problems.length === 0 ? baseline : `the pair is not healthy: ${problems.join(', ')}`;
}

/**
 * Runs on the first site the next command that makes it the primary again after a failover: first `cfha rejoin`,
 * then `cfha switchover`.
 */
async function continueFailback(
  states: HostStates<SiteView>,
  { hosts, log }: DrillContext,
  { primary, standby }: PairBaseline,
): Promise<void> {
  if (!acceptsWrites(getOwn(states, standby))) return;
  const isStopped = getOwn(states, primary)?.here.server === 'stopped';
  const command = isStopped ? 'rejoin' : isStreaming(getOwn(states, primary)) ? 'switchover' : undefined;
  if (command === undefined) return;
  log(`cfha ${command} of ${primary}`);
  await runScript(hosts, primary, { text: `${remoteCommand.join(' ')} ${command} --yes\n`, seconds: 600 });
}

/**
 * Returns a note for the report: the drill has failed back by itself, but after a real failover an administrator must
 * fail back.
 */
function listFailbackNotes({ name, played }: DrillResult, { primary, standby }: PairBaseline): readonly string[] {
  if (played?.primaryAfter !== standby || name === 'switchover') return [];
  return [
    `after a real failure an administrator must fail back: cfha rejoin ${primary}, then cfha switchover --to ${primary} (this drill has done both)`,
  ];
}
