// The step of `cfha start` that gives the region a primary. A temporary ban keeps the promotion for the chosen node.
import { monotonicMs, timeOfDayMs } from '../../../lib/host/clock.ts';
import { OperationalError, type Argv } from '../../../lib/host/processes/exec.ts';
import { findNode, getAttribute, getNodeName, isPrimary, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { createBanArgv, deleteConstraintArgv } from '../../../lib/pacemaker/cib/temporary-ban.ts';
import { enableCloneArgv } from '../../../lib/pacemaker/clone-resource.ts';
import { isReader } from '../../../lib/pacemaker/node-roles.ts';
import { deleteStopRecordArgv, isStoppedByCommand } from '../../../lib/pacemaker/stop-record.ts';
import { findNewFailure } from '../../roles/failed-step.ts';
import { acceptedLossArgv } from '../../roles/failover.ts';
import { readAgentParameters } from '../../../status/facts/agent-parameters.ts';
import { describeReplay, runOn, throwIfFailed, waitForState } from '../region.ts';
import { watchElection, type Choice } from './choice.ts';
import { failIf, type ReachedRegion } from './plan.ts';
import { surveyRegion } from './survey.ts';
import { getCurrentChange } from '../../../lib/changes/current.ts';
import { forgetMarkArgv, recordMarkArgv, type Mark } from '../../../lib/pacemaker/marks.ts';

const banId = 'cfha-start';
const banMs = 600_000;

/** After a clean stop all nodes have the same WAL, so only a ban makes the election's result certain. */
export async function startPrimary(region: ReachedRegion, { proven, forced }: Choice): Promise<void> {
  const { view, on } = await surveyRegion(region);
  failIf(view.maintenance, 'the region is paused, so Pacemaker starts nothing. Run cfha resume');
  failIf(region.stopping?.() === true, 'interrupted before the start of PostgreSQL');
  const marks: readonly Mark[] = [{ kind: banId }, { kind: 'cfha-accept-loss', nodes: forced }];
  await runEach(region, on, listRecordArgvs(marks, on));
  try {
    if (proven !== undefined) await runOn(region, on, banOthersArgv(view, proven));
    for (const one of forced) await runOn(region, on, acceptedLossArgv(view, one, 'all'));
    if (isStoppedByCommand(view)) await runOn(region, on, enableCloneArgv(view));
    if (proven !== undefined) await awaitChosenNode(region, view, proven);
    await waitForState(region, awaitedState, async () => {
      const now = (await surveyRegion(region)).view;
      return findServingNode(region, now) !== undefined || describeProgress(region, now, listCandidates(region, now));
    });
  } finally {
    await withdrawChoice(region, view);
  }
  await runEach(region, on, [...marks.map(({ kind }) => forgetMarkArgv({ kind, on })), deleteStopRecordArgv(view)]);
  region.report('  the region has a primary again');
}

/** The change has a holder on that node for as long as this command lives. */
function listRecordArgvs(marks: readonly Mark[], on: string): readonly Argv[] {
  const owner = getCurrentChange()?.id;
  return owner === undefined ? [] : marks.map((mark) => recordMarkArgv({ ...mark, on, owner }));
}

async function runEach(region: ReachedRegion, on: string, argvs: readonly Argv[]): Promise<void> {
  for (const argv of argvs) await runOn(region, on, argv);
}

const awaitedState = 'a node is the primary, and has the virtual IP';

function banOthersArgv(view: View, chosen: string): Argv {
  const node = getNodeName(findNode(view, chosen));
  return createBanArgv(view, {
    id: banId,
    operation: 'ne',
    node,
    role: 'Promoted',
    until: new Date(timeOfDayMs() + banMs),
  });
}

export const listActiveNodes = ({ present }: ReachedRegion, view: View): readonly string[] =>
  present.filter((node) => findNode(view, node)?.standby === false);

/** Returns the nodes that answer, and may be the primary. */
export const listCandidates = (region: ReachedRegion, view: View): readonly string[] =>
  listActiveNodes(region, view).filter((node) => !isReader(findNode(view, node)));

/** Returns when the node serves, or has lost the election and no longer keeps the winner from its promotion. */
async function awaitChosenNode(region: ReachedRegion, before: View, chosen: string): Promise<void> {
  const hasLost = watchElection(before, chosen);
  await waitForState(region, awaitedState, async () => {
    const { view } = await surveyRegion(region);
    if (findServingNode(region, view) !== undefined) return true;
    throwIfFailed(findNewFailure(view, before, chosen));
    if (!hasLost(view, monotonicMs())) return describeProgress(region, view, [chosen]);
    region.report(
      `  ${chosen} is outvoted: its data are older than another node's, as after a return to a snapshot. The winner is promoted instead`,
    );
    await withdrawChoice(region, view);
    return true;
  });
}

/** Deletes the ban, and each consent to a loss. */
async function withdrawChoice(region: ReachedRegion, view: View): Promise<void> {
  const on = await deleteBan(region);
  for (const one of region.present) await runOn(region, on, acceptedLossArgv(view, one, undefined));
}

/** Returns the node that has deleted the ban. The node that created it may be the one that has failed. */
async function deleteBan({ hosts, present }: ReachedRegion): Promise<string> {
  const errors: string[] = [];
  for (const on of present) {
    const { code, stderr, failure } = await hosts.run(on, { argv: deleteConstraintArgv(banId), timeoutMs: 60_000 });
    if (code === 0) return on;
    errors.push(`${on}: ${failure ?? stderr.trim()}`);
  }
  throw new OperationalError(`a ban may be left (${errors.join('; ')}). To remove it: pcs constraint delete ${banId}`);
}

export function findServingNode({ present }: ReachedRegion, view: View): string | undefined {
  const serving = view.nodes.find(
    (node) =>
      isPrimary(view, node) &&
      node.pendingOperation === undefined &&
      (view.vip === undefined || view.vip.on === node.name),
  );
  return present.find((name) => findNode(view, name) === serving);
}

/**
 * Returns a text for `waitForState` that changes while one of the nodes advances. Throws if Pacemaker has given up on all
 * of them.
 */
export async function describeProgress(
  region: ReachedRegion,
  view: View,
  awaited: readonly string[],
): Promise<string | false> {
  const nodes = awaited.flatMap((name) => findNode(view, name) ?? []);
  const reasons = nodes.map(({ name, reason = 'no reason is recorded' }) => `${name} (${reason})`);
  failIf(
    nodes.every(({ failures }) => failures === Infinity),
    `PostgreSQL does not start on ${reasons.join(', ')}. See cfha status`,
  );
  const describe = async (name: string): Promise<string | false> => {
    const rejoin = getAttribute(view, findNode(view, name), 'rejoin');
    return rejoin === undefined
      ? describeReplay(region, name, readAgentParameters(view).pgdata)
      : `${name} rejoins: ${rejoin}`;
  };
  return (await Promise.all(awaited.map(describe))).filter(Boolean).join('; ') || false;
}
