// cfha restart: restarts PostgreSQL in place, for settings that need a restart. The command writes a request into a
// node attribute, and the agent's monitor restarts the server. Pure.
import {
  findNode,
  isPrimary,
  isStreaming,
  getNodeName,
  findPrimaryNode,
  getAttribute,
  type NodeView,
  type View,
} from '../../lib/pacemaker/cib/region-view.ts';
import type { Argv } from '../../lib/host/processes/exec.ts';
import { writeAttributeArgv } from '../../lib/pacemaker/attributes.ts';
import { attributes } from '../../meta/attributes.ts';
import { findFailedStart, findNewFailure } from './failed-step.ts';
import {
  statusAdvice,
  noPrimaryRefusal,
  refuseInMaintenance,
  type Refusal,
  buildRunStep,
  describeStandbyStopWait,
  endCommand,
  endIfFailed,
  firstDefined,
  isPostgresRunning,
  refuseIf,
  refuseUnknownNode,
  waitUntilLimit,
  type CommandPlan,
  type CommandProgress,
  type CommandStep,
  type RegionCommand,
} from './region-command.ts';
import { describeExpectedFollowing, describeFollowing, isFollowing } from '../../lib/pacemaker/standbys.ts';

/**
 * Returns the command `cfha restart` for the node `name`. `id`: a number that identifies this restart request, such as
 * the current time.
 */
export function restartPostgres(name: string, id: number): RegionCommand {
  const request = { name, id: String(id) };
  return {
    plan: (view) => planRestart(view, request),
    next: (view, progress) => nextRestartStep(view, progress, request),
  };
}

function planRestart(view: View, { name, id }: RestartRequest): CommandPlan {
  const node = findNode(view, name);
  if (node === undefined) return refuseUnknownNode(view, name);
  const primary = findPrimaryNode(view);
  const refusal = refuseRestart(view, node);
  if (refusal !== undefined) return refusal;
  if (!isPrimary(view, primary)) return noPrimaryRefusal;
  if (node !== primary)
    return {
      plan: [
        `PostgreSQL restarts on ${node.name} and ${describeExpectedFollowing(view, node.name, getNodeName(primary))} again`,
      ],
      wait: describeStandbyStopWait(
        view,
        node.name,
        `commits wait until ${node.name} streams again, usually a few seconds`,
      ),
      shutdown: { isOfPrimary: false, restarted: node },
    };
  const isOver = (now: View): boolean => getAttribute(now, findNode(now, name), 'restart') === `${id} done`;
  return {
    plan: [
      `${node.name} writes a checkpoint while clients continue`,
      `PostgreSQL restarts on ${node.name}, which stays the primary`,
      'if PostgreSQL does not start, Pacemaker promotes a standby, on which unlogged tables are empty',
    ],
    wait: 'until PostgreSQL has restarted, usually a few seconds, and must reconnect',
    shutdown: { isOfPrimary: true, restarted: node, isOver },
  };
}

function refuseRestart(view: View, node: NodeView): Refusal | undefined {
  const mode = view.parameters['rep_mode'];
  return firstDefined(
    refuseInMaintenance(view),
    refuseIf(
      mode !== 'async' && mode !== 'sync',
      'the agent restarts PostgreSQL only with rep_mode=async or rep_mode=sync',
      `pcs resource restart ${view.clone}`,
    ),
    refuseIf(!isPostgresRunning(node), `PostgreSQL does not run on ${node.name}`, statusAdvice),
    refuseIf(
      node.pendingOperation !== undefined,
      `the ${node.pendingOperation ?? ''} operation of PostgreSQL is still running on ${node.name}`,
      'run the same command again',
    ),
  );
}

type RestartRequest = { readonly name: string; readonly id: string };

function nextRestartStep(view: View, progress: CommandProgress, request: RestartRequest): CommandStep {
  const { done, stopping } = progress;
  const node = findNode(view, request.name);
  if (done.includes('withdraw')) return endCommand(1, `PostgreSQL was not restarted on ${request.name}`, statusAdvice);
  if (done.includes('request')) return waitForRestart(view, progress, request);
  if (stopping) return endCommand(1, 'interrupted; nothing was changed');
  const says = `request the restart on ${getNodeName(node)}`;
  return buildRunStep('request', says, restartRequestArgv(view, node, request.id));
}

function waitForRestart(view: View, progress: CommandProgress, { name, id }: RestartRequest): CommandStep {
  const node = findNode(view, name);
  const state = getAttribute(view, node, 'restart');
  const failure = findRestartFailure(view, progress.before, name);
  const isVoid = progress.stopping || progress.sinceMs > requestPickupTimeoutMs || failure !== undefined;
  if (state === id && isVoid)
    return buildRunStep('withdraw', 'withdraw the request', restartRequestArgv(view, node, undefined));
  const successor = findNewPrimary(view, progress.before, name);
  if (successor !== undefined)
    return endCommand(1, `PostgreSQL did not start on ${name}: ${successor.name} is the primary`, statusAdvice);
  if (state === `${id} done` && hasReplicationRecovered(view, progress.before))
    return endCommand(0, describeSuccess(view, getNodeName(node)));
  return (
    endIfFailed(failure) ?? waitUntilLimit(progress, `PostgreSQL has restarted on ${name} and all standbys stream`)
  );
}

/** The restart runs in a monitor, so a server that does not start fails that monitor. */
function findRestartFailure(view: View, before: View, name: string): string | undefined {
  const standbys = before.nodes.filter((node) => isStreaming(before, node));
  return firstDefined(
    findNewFailure(view, before, name),
    ...standbys.map((node) => findFailedStart(view, before, node.name)),
  );
}

/** Returns the node that has replaced the node `name` as the primary; undefined if there is none. */
function findNewPrimary(view: View, before: View, name: string): NodeView | undefined {
  const present = findPrimaryNode(view);
  return findPrimaryNode(before) === findNode(before, name) && present !== findNode(view, name) ? present : undefined;
}

/**
 * The time limit for the agent to accept a restart request. Normally the next monitor accepts the request. The limit
 * expires if no monitor runs, or if the agent's version does not support restarts.
 */
const requestPickupTimeoutMs = 60_000;

/** Returns true if there is a primary, and every standby that streamed before the restart streams again. */
function hasReplicationRecovered(view: View, before: View): boolean {
  const standbys = before.nodes.filter((node) => isStreaming(before, node));
  return (
    isPrimary(view, findPrimaryNode(view)) && standbys.every(({ name }) => isFollowing(view, findNode(view, name)))
  );
}

function describeSuccess(view: View, name: string): string {
  return isPrimary(view, findNode(view, name))
    ? `PostgreSQL has restarted on ${name}, which is still the primary`
    : `PostgreSQL has restarted on ${name}, and ${describeFollowing(view, findNode(view, name))}`;
}

function restartRequestArgv({ resource }: View, node: NodeView | undefined, value: string | undefined): Argv {
  const { name, lifetime } = attributes.restart;
  return writeAttributeArgv({ node: getNodeName(node), name: name(resource), lifetime, value });
}
