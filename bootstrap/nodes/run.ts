// The first part of `cfha bootstrap` for a running region whose nodes differ from its file: nodes join and leave, one
// at a time. Bootstrap's usual goals follow, and withdraw the access of the former nodes. The state of the cluster
// shows where an interrupted run continues.
import { isDeepStrictEqual } from 'node:util';
import { connectHosts } from '../../lib/host/connections.ts';
import { reviewFile } from '../engine/applied/review.ts';
import { printDrift, reportUnfinished } from '../engine/output/run-result.ts';
import type { RegionContext } from '../context.ts';
import { runPreflightAndGoals, type RunSteps } from '../engine/goal-run.ts';
import type { Facts } from '../look/facts.ts';
import type { Message } from '../../region/messages.ts';
import { listGoals } from '../plan.ts';
import { classifyFindings, reportFailedPreflight } from '../preflight/classified-findings.ts';
import type { BootstrapRunContext, NodeChangeOutcome, ExitCode } from '../request.ts';
import { findUnapprovedRestart } from '../run.ts';
import { findRunningRegion, listNodeSteps, listRemovedNames, type NodeChange } from './change.ts';
import { discoverNodeChange, withHosts } from './discovery.ts';
import { readNodeList } from './goals/node-list.ts';
import { listNodeChangeGoals } from './goals/plan.ts';
import { buildInterimContext } from './interim-region.ts';
import { blockIf, listMissingConsents, listRegionObstacles, listSecondRegionObstacles } from './obstacles.ts';
import { collectNodeChangeFindings } from './preflight.ts';

/** `surveyed`: the findings about the software on the nodes of the region file. */
export async function changeNodes(run: BootstrapRunContext, surveyed: readonly Message[]): Promise<NodeChangeOutcome> {
  const removed = listRemovedNames(run.request.removed);
  const seen = await run.sideEffects.collectFacts();
  if ('lost' in seen) return refuse(run, [...surveyed, seen.lost]);
  const change = await discoverNodeChange(run, seen.facts);
  if (change !== undefined && change.steps.length + change.leavers.length > 0) {
    const obstacles = listObstacles(run, change, { facts: seen.facts, removed, surveyed });
    if (obstacles.length === 0) return applyChange(run, change, surveyed);
    // An outdated copy must not get the advice to remove the node that it has missed.
    const { refusals } = await reviewFile(run, seen.facts);
    return refuse(run, refusals.length > 0 ? refusals : obstacles);
  }
  const obstacles = change === undefined ? listSecondRegionObstacles(removed, seen.facts) : [];
  if (obstacles.length > 0) return refuse(run, obstacles);
  for (const name of run.request.removed ?? [])
    run.request.printer.hint(`${name} is not a node of the region, so it is left alone`);
  return 'unchanged';
}

type Evidence = { readonly facts: Facts; readonly removed: readonly string[]; readonly surveyed: readonly Message[] };

function listObstacles(
  { context }: BootstrapRunContext,
  change: NodeChange,
  { facts, removed, surveyed }: Evidence,
): readonly Message[] {
  // The survey has reported why a host has no facts.
  if (Object.keys(facts.hosts).length < context.spec.nodes.length) return surveyed;
  const missing = listMissingConsents(change, removed);
  return missing.length > 0 ? missing : listRegionObstacles(context, change, facts);
}

function refuse(run: BootstrapRunContext, messages: readonly Message[]): ExitCode {
  const findings = classifyFindings(messages, [...run.request.acceptedCodes, ...run.context.spec.accept]);
  return run.request.mode === 'check' ? printDrift(run, [], findings.blocking) : reportFailedPreflight(run, findings);
}

async function applyChange(
  given: BootstrapRunContext,
  change: NodeChange,
  surveyed: readonly Message[],
): Promise<NodeChangeOutcome> {
  given.request.printer.hint(describeChange(change));
  const context = buildInterimContext(given.context, change);
  const { first, others } = context.layout;
  const hosts = connectHosts({ nodes: [first, ...others], ssh: context.spec.ssh }, given.request.file.folder);
  const run = withHosts({ ...given, context }, hosts);
  const code = await runPreflightAndGoals(run, buildRunSteps(run, change), surveyed).finally(hosts.close);
  if (code !== 0 || run.request.mode !== 'apply') return code;
  run.request.printer.conclude(lastGoal);
  return 'changed';
}

const lastGoal = { id: 'rest', title: 'access, settings and services of all nodes match the region file' };

function describeChange({ wanted, region, steps }: NodeChange): string {
  const parts = steps.map(({ does, node }) =>
    does === 'leave' && node === region.primary ? `${node} leaves after a switchover` : `${node} ${does}s`,
  );
  return `region ${wanted.region}: ${parts.join(', ') || 'a former node has returned'}; then access and settings follow the region file`;
}

function buildRunSteps(run: BootstrapRunContext, change: NodeChange): RunSteps<Facts> {
  return {
    sideEffects: run.sideEffects,
    hostNames: run.hosts.names,
    collectFindings: (facts) => collectNodeChangeFindings(run, change, facts),
    findObstacle: (facts) =>
      findOutdatedPlan(change, facts) ??
      findUnapprovedRestart({ ...run, context: keepNodeList(run.context, facts) }, facts),
    listGoals: (context) => listNodeChangeGoals(context, change),
    sequel: { id: lastGoal.id, listGoals: (facts) => listGoals(keepNodeList(run.context, facts)) },
    reportOutcome: (outcome) => (outcome.ended === 'done' ? 0 : reportUnfinished(run.request, change.wanted, outcome)),
  };
}

function findOutdatedPlan({ wanted, steps }: NodeChange, facts: Facts): Message | undefined {
  const region = findRunningRegion(wanted, facts);
  const isCurrent = region !== undefined && isDeepStrictEqual(listNodeSteps(wanted, region), steps);
  return blockIf(!isCurrent, 'the cluster has changed during the preflight', 'Run the same command again.')[0];
}

/**
 * Returns the context for the rest of the region file. node_list changes without a restart, so its present value is
 * taken as wanted.
 */
function keepNodeList(context: RegionContext, facts: Facts): RegionContext {
  const { spec } = context;
  const parameters = { ...spec.agent.parameters, node_list: readNodeList(spec, facts).join(' ') };
  return { ...context, spec: { ...spec, agent: { ...spec.agent, parameters } } };
}
