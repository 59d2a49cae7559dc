// cfha pause and resume: maintenance mode with an end time, a reason and the administrator's name.
import { deleteOptionArgv, endPauseArgv, pauseArgv, type Pause } from '../../lib/pacemaker/cib/pause.ts';
import {
  findNode,
  isPrimary,
  getNodeName,
  findPrimaryNode,
  type NodeView,
  type View,
} from '../../lib/pacemaker/cib/region-view.ts';
import { predictReactionToResume, type ServerStates } from '../../status/judge/cluster/pause-end.ts';
import {
  formatEndMaintenanceCommand,
  isManualMaintenance,
  formatLocalTime,
} from '../../status/judge/cluster/pause-text.ts';
import {
  endCommand,
  firstDefined,
  buildRefusal,
  waitUntilLimit,
  type CommandStep,
  type CommandPlan,
  type CommandProgress,
  type RegionCommand,
  refuseIf,
} from './region-command.ts';
import { isFollowing } from '../../lib/pacemaker/standbys.ts';

/**
 * Begins a pause: Pacemaker's maintenance mode for a limited time. In a region that is paused already, the command
 * changes the end time and the reason.
 */
export function pauseRegion(wanted: Pause): RegionCommand {
  return { plan: (view) => planPause(view, wanted), next: (view, progress) => nextPauseStep(view, progress, wanted) };
}

function planPause(view: View, { until, why }: Pause): CommandPlan {
  const refusal = firstDefined(
    refuseIf(
      isManualMaintenance(view),
      'an administrator has put the cluster into maintenance mode without an end time',
      `end it first: ${formatEndMaintenanceCommand(view)}`,
    ),
    refuseIf(
      !view.quorate,
      'this partition of the cluster has no quorum',
      'run the command on a node of the other partition, or start the missing nodes',
    ),
    view.pause === undefined ? refuseDuringFailover(view) : undefined,
  );
  if (refusal !== undefined) return refusal;
  const present = view.pause === undefined ? '' : `, instead of ${formatLocalTime(view.pause.until)}`;
  return {
    plan: [
      `Pacemaker neither monitors, starts, stops nor fences anything until ${formatLocalTime(until)}${present}: ${why}`,
      'PostgreSQL and the virtual IP keep running; Pacemaker ignores failures, and no standby is promoted',
      'the pause ends automatically, even if this node is off; cfha resume ends it earlier',
      ...describeNodesMissingNewEndTime(view),
    ],
    wait: 'not at all',
  };
}

/**
 * Returns a warning about offline nodes, which do not receive the new end time of the pause. During a network split,
 * each partition has its own copy of the CIB, so the other partition keeps the old end time.
 */
function describeNodesMissingNewEndTime({ pause: present, nodes }: View): readonly string[] {
  const names = nodes
    .filter(({ online }) => !online)
    .map(({ name }) => name)
    .join(', ');
  if (present === undefined || names === '') return [];
  return [`${names} cannot receive the new end time. ${describePartitionRisk(names, present)}`];
}

/**
 * Returns the warning that the unreachable nodes `names` would end the pause at its old end time, and then fence this
 * partition.
 */
function describePartitionRisk(names: string, { until }: Pause): string {
  return `If PostgreSQL runs there without a connection to this node, run the same command on ${names}, too: otherwise that partition ends the pause at ${formatLocalTime(until)} and fences this one`;
}

/** Refuses a pause while Pacemaker starts, stops, promotes or demotes PostgreSQL, and while there is no primary. */
function refuseDuringFailover(view: View): CommandPlan | undefined {
  const busy = view.nodes.find(({ pendingOperation }) => pendingOperation !== undefined);
  const todo = 'wait until cfha status shows a primary, then run the same command again';
  if (busy !== undefined)
    return buildRefusal(
      `a failover may be under way: the ${busy.pendingOperation ?? ''} operation of PostgreSQL is running on ${busy.name}`,
      todo,
    );
  return isPrimary(view, findPrimaryNode(view))
    ? undefined
    : buildRefusal('a failover may be under way: there is no primary', todo);
}

function nextPauseStep(view: View, progress: CommandProgress, wanted: Pause): CommandStep {
  if (!progress.done.includes('pause'))
    return progress.nowMs < wanted.until
      ? nextStepToBeginPause(progress, wanted)
      : endCommand(1, 'the end time has already passed; the region is not paused');
  if (view.pause === undefined || view.nodes.some(({ online, monitored }) => online && monitored))
    return waitUntilLimit(
      progress,
      'Pacemaker has stopped its monitors',
      'the clocks of the nodes may differ (timedatectl); to end the pause: cfha resume',
    );
  return finishPauseCommand(view, progress.before, `the region is paused until ${formatLocalTime(view.pause.until)}`);
}

/**
 * Returns the last step of `cfha pause`. The exit code is 1 if the primary was lost, or a node went offline, while the
 * command ran.
 */
function finishPauseCommand(view: View, before: View, result: string): CommandStep {
  if (isPrimary(before, findPrimaryNode(before)) && !isPrimary(view, findPrimaryNode(view)))
    return endCommand(
      1,
      `${result}, but it has lost its primary meanwhile`,
      'to let Pacemaker promote a node: cfha resume',
    );
  const lost = view.nodes.filter(({ name, online }) => !online && findNode(before, name)?.online === true);
  if (lost.length === 0)
    return endCommand(0, `${result}; to end the pause: cfha resume`, ...describeNodesMissingNewEndTime(before));
  const names = lost.map(({ name }) => name).join(', ');
  return endCommand(
    1,
    `${result}, but ${names} has lost its connection meanwhile and may not have received the pause`,
    before.pause === undefined
      ? 'a partition that is not paused fences the other one. To let Pacemaker in this partition react to the lost node, too: cfha resume'
      : describePartitionRisk(names, before.pause),
  );
}

/**
 * Returns the next step that begins the pause. The pause is a maintenance-mode option with a date rule in the CIB. Any
 * maintenance-mode option without a rule is deleted first, because it would override the pause, even with the value
 * false.
 */
function nextStepToBeginPause({ before, done, stopping }: CommandProgress, wanted: Pause): CommandStep {
  if (stopping) return endCommand(1, 'interrupted; the region is not paused');
  const option = before.permanentMaintenance.find((id) => !done.includes(id));
  if (option !== undefined)
    return { do: 'run', mark: option, says: `delete the option ${option}`, argv: deleteOptionArgv(option) };
  const since = before.pause?.since ?? wanted.since;
  return { do: 'run', mark: 'pause', says: 'begin the pause', argv: pauseArgv({ ...wanted, since }) };
}

/** Ends a pause. `servers`: the role of PostgreSQL on each node. */
export function resumeRegion(servers: ServerStates): RegionCommand {
  return { plan: (view) => planResume(view, servers), next: nextResumeStep };
}

function planResume(view: View, servers: ServerStates): CommandPlan {
  if (isManualMaintenance(view))
    return buildRefusal(
      'maintenance mode was set without cfha pause, and has no end time',
      `if the maintenance is finished: ${formatEndMaintenanceCommand(view)}`,
    );
  if (view.pause === undefined) return { nothing: 'the region is not paused' };
  const changes = predictReactionToResume(view, servers);
  if ('refused' in changes) return changes;
  return {
    plan: ['Pacemaker monitors PostgreSQL and the virtual IP again, and reacts to failures', ...changes.lines],
    wait: changes.wait,
  };
}

function nextResumeStep(view: View, progress: CommandProgress): CommandStep {
  if (!progress.done.includes('resume'))
    return progress.stopping
      ? endCommand(1, 'interrupted; the region is still paused')
      : { do: 'run', mark: 'resume', says: 'end the pause', argv: endPauseArgv };
  const primary = findPrimaryNode(view);
  const standbys = view.nodes.filter((node) => node !== primary);
  const isReady = (node: NodeView | undefined) => node?.monitored === true && node.pendingOperation === undefined;
  if (
    isPrimary(view, primary) &&
    isReady(primary) &&
    standbys.every((node) => !canRunPostgres(node) || (isReady(node) && isFollowing(view, node)))
  )
    return endCommand(0, `the region is managed again: ${getNodeName(primary)} is the primary`);
  return waitUntilLimit(progress, 'Pacemaker monitors a primary and its standbys');
}

/** False for a node that is offline or in Pacemaker's standby mode. */
function canRunPostgres({ online, standby }: NodeView): boolean {
  return online && !standby;
}
