// Verifies a pair of sites: checks, then the drills, then a comparison of the state before and after the drills.
import type { Exec } from '../../lib/host/processes/exec.ts';
import { askVersionRefusal } from '../../lib/postgres/known-version.ts';
import { findUnloggedLossOnHost } from '../../lib/postgres/server/unlogged.ts';
import type { DrillPlan } from '../drills/terminal.ts';
import { callNode, type Hosts } from '../../lib/host/hosts.ts';
import { createDrillSchema, dropDrillSchema } from '../client/writer.ts';
import type { GapAndLossLimits, DrillResult } from '../drills/result.ts';
import { runDrills } from '../drills/series.ts';
import { listStateDifferences } from '../drills/state-differences.ts';
import type { DrillContext } from '../drills/system.ts';
import { describeCriticalProblem, type VerificationResult } from '../verification-result.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import type { PairSpec } from '../../sites/config/schema.ts';
import { inspectPair, type InspectedSite } from '../../sites/status/judge/inspection.ts';
import type { PairDrill, PairBaseline } from './drill-parts.ts';
import { inspectSites } from './pair-facts.ts';
import { siteInventoryCall } from './site-facts.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { createPairSystem } from './system.ts';

export type VerifyPairOptions = Pick<PairBaseline, 'fencing' | 'runsOnSite'> & {
  readonly spec: PairSpec;
  readonly context: DrillContext;
  readonly drills: readonly PairDrill[];
  readonly limits: GapAndLossLimits;
  readonly progress: (result: DrillResult) => void;
};

export type PairVerificationResult = VerificationResult & { readonly sites: readonly InspectedSite[] };

/** Runs only the read-only checks, without drills. */
export async function checkPair(hosts: Hosts, spec: PairSpec): Promise<PairVerificationResult> {
  const beganMs = timeOfDayMs();
  const sites = await inspectSites(hosts, spec);
  const verdicts = inspectPair(sites);
  return {
    subject: 'pair',
    verdicts,
    drills: [],
    refused: undefined,
    changed: undefined,
    beganMs,
    endedMs: timeOfDayMs(),
    sites,
  };
}

export async function planPairDrills(verification: VerifyPairOptions): Promise<DrillPlan<PairVerificationResult>> {
  const { context, spec } = verification;
  const checked = await checkPair(context.hosts, spec);
  const { host } = spec.first;
  const exec: Exec = (command) => context.hosts.run(host, command);
  const refused = describeCriticalProblem(checked) ?? (await askVersionRefusal(exec, spec.postgres));
  if (refused !== undefined) return { checked: { ...checked, refused } };
  const { data, programs: bindir, user } = spec.postgres;
  const losses = await findUnloggedLossOnHost(exec, { data, bindir, user });
  const heading = `The primary is ${host}. These drills will run one after the other, and after each drill ${host} becomes the primary again.`;
  return { checked, ready: { heading, losses, run: () => runPairDrills(verification, checked) } };
}

async function runPairDrills(
  verification: VerifyPairOptions,
  checked: PairVerificationResult,
): Promise<PairVerificationResult> {
  const { context, spec, drills } = verification;
  const { hosts, writeTargets, log } = context;
  const problem = await createDrillSchema(writeTargets);
  if (problem !== undefined)
    return { ...checked, refused: `the client cannot write to ${spec.first.host}: ${problem}` };
  const before = await readPairInventory(hosts);
  const first = buildPairBaseline(verification);
  const results = await runDrills(drills, createPairSystem(context, first), { ...verification, first });
  log('-- restoring the state before the drills');
  const isDropped = await dropDrillSchema(writeTargets);
  const changed = [
    ...(isDropped ? [] : ['the schema cfha_verify was not dropped: run this command again with --undo']),
    ...listStateDifferences(before, await readPairInventory(hosts)),
  ];
  return { ...checked, drills: results, changed, endedMs: timeOfDayMs() };
}

function buildPairBaseline({ spec, fencing, runsOnSite }: VerifyPairOptions): PairBaseline {
  const { first, second, witnesses, postgres, failover, ssh } = spec;
  return {
    fencing,
    runsOnSite,
    sshPort: ssh.port,
    primary: first.host,
    standby: second.host,
    hasWitnesses: witnesses !== undefined,
    mode: 'async',
    service: postgres.service,
    user: postgres.user,
    data: postgres.data,
    addresses: { [first.host]: first.address, [second.host]: second.address },
    needsConfirmation: failover.automatic === false,
    failoverSeconds: failover.failures * failover.interval,
  };
}

async function readPairInventory(hosts: Hosts): Promise<readonly string[]> {
  const readSite = async (host: string) => {
    try {
      return (await callNode(hosts, { on: host, seconds: 60 }, siteInventoryCall, {})).map(
        (line) => `${host}: ${line}`,
      );
    } catch (error) {
      if (!(error instanceof OperationalError)) throw error;
      return [`${host}: no answer: ${error.message}`];
    }
  };
  return (await Promise.all(hosts.names.map(readSite))).flat();
}
