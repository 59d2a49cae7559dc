// cfha switchover --at and --cancel. A systemd timer on this node begins the switchover, and a record in the CIB makes
// the schedule visible on all nodes.
import type { Argv } from '../../../lib/host/processes/exec.ts';
import {
  deleteScheduleArgv,
  recordScheduleArgv,
  type ScheduledSwitchover,
} from '../../../lib/pacemaker/cib/schedule.ts';
import { formatCibTime } from '../../../lib/pacemaker/cib/pause.ts';
import { getNodeName, findPrimaryNode, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { formatUnit, startWithTimers } from '../../../lib/host/system-files/unit-text.ts';
import { unitFilePath } from '../../../lib/host/processes/systemd.ts';
import { buildCallCommand } from '../../../lib/host/node-calls/call.ts';
import { installUnitsCall, type UnitInstallation } from '../../../lib/host/system-files/installation.ts';
import type { TransactionOptions } from '../../../lib/postgres/transactions/long.ts';
import { formatLocalTime } from '../../../status/judge/cluster/pause-text.ts';
import { findSwitchoverTarget } from './switchover.ts';
import {
  buildRunStep,
  endCommand,
  buildRefusal,
  refuseUnknownNode,
  type CommandStep,
  type CommandPlan,
  type CommandProgress,
  type RegionCommand,
} from '../region-command.ts';

const unitName = 'cfha-switchover';
const timerName = `${unitName}.timer`;
const timerFile = unitFilePath(timerName);
const serviceFile = unitFilePath(`${unitName}.service`);

/**
 * A switchover must be scheduled at least this far ahead, so that the systemd timer and the CIB record are created in
 * time.
 */
const minLeadTimeMs = 5000;

type WantedSwitchover = ScheduledSwitchover & TransactionOptions & { readonly acceptLoss?: boolean | undefined };

/**
 * Schedules a switchover. `program`: the path of cfha on this node. `obstacle`: why a switchover now would be
 * cancelled; undefined in a healthy region.
 */
export function scheduleSwitchover(wanted: WantedSwitchover, program: string, obstacle?: string): RegionCommand {
  return {
    plan: (view) => planSchedule(view, wanted, obstacle),
    next: (view, progress) => nextScheduleStep(view, progress, { wanted, program }),
  };
}

function planSchedule(
  view: View,
  { at, to, node, waitForTransactions: limit }: WantedSwitchover,
  obstacle: string | undefined,
): CommandPlan {
  const target = findSwitchoverTarget(view, to);
  const standbys = view.nodes.filter((one) => one !== findPrimaryNode(view)).map(({ name }) => name);
  const todo = `name the node to promote with --to: ${standbys.join(', ')}`;
  if (target === undefined)
    return to === undefined ? buildRefusal('there is not exactly one standby', todo) : refuseUnknownNode(view, to);
  if (target === findPrimaryNode(view)) return buildRefusal(`${target.name} is the primary already`, todo);
  const former = findPendingSwitchover(view);
  const plan: string[] = [];
  if (former !== undefined)
    plan.push(`the switchover that is scheduled for ${formatLocalTime(former.at)} is cancelled`);
  plan.push(
    `${node} begins a switchover at ${formatLocalTime(at)}, to ${target.name}, and must be online at that time`,
    'if the region is not healthy at that time, nothing is changed, and cfha status shows the reason',
  );
  if (limit !== undefined)
    plan.push(`open transactions then get up to ${limit} s to end; if one remains, nothing is changed`);
  if (obstacle !== undefined)
    plan.push(`AT PRESENT IT WOULD BE CANCELLED: ${obstacle}. See cfha status for the remedy`);
  return { plan, wait: 'about two seconds at that time, and must reconnect', replacesPrimary: true };
}

type ScheduleRequest = { readonly wanted: WantedSwitchover; readonly program: string };

function nextScheduleStep(
  view: View,
  { before, done, nowMs, stopping }: CommandProgress,
  { wanted, program }: ScheduleRequest,
): CommandStep {
  if (done.includes('record'))
    return endCommand(
      0,
      `a switchover is scheduled for ${formatLocalTime(wanted.at)}; to cancel it: cfha switchover --cancel`,
    );
  if (stopping) return endCommand(1, 'interrupted; the new switchover is not scheduled');
  if (done.length === 0 && nowMs > wanted.at - minLeadTimeMs)
    return endCommand(1, 'the time has passed, or is too close; nothing was changed');
  if (before.schedule !== undefined && !done.includes('delete')) return deleteScheduleStep;
  if (!done.includes('timer')) {
    const call = buildCallCommand(installUnitsCall, buildTimerUnits(view.resource, wanted, program));
    return { do: 'run', mark: 'timer', says: `create ${timerName}`, ...call };
  }
  const { at, by, node, result } = wanted;
  const to = getNodeName(findSwitchoverTarget(before, wanted.to));
  return buildRunStep('record', 'record the schedule', recordScheduleArgv({ at, to, by, node, result }));
}

const deleteScheduleStep = buildRunStep('delete', 'delete the present schedule', deleteScheduleArgv);

/**
 * Returns the command that deletes the scheduled switchover from the CIB. The systemd timer still fires, but its
 * service starts only a switchover that the CIB lists. `now`: milliseconds since 1970.
 */
export function cancelScheduledSwitchover(now: number): RegionCommand {
  return {
    plan: (view) => {
      const present = findPendingSwitchover(view);
      if (present === undefined) return { nothing: 'no switchover is scheduled' };
      const time = formatLocalTime(present.at);
      const says =
        present.at > now
          ? `the switchover at ${time} does not take place`
          : `the record of the switchover at ${time} is deleted. If ${present.node} has started it, it continues`;
      return { plan: [says], wait: 'not at all' };
    },
    next: (_, { before, done, nowMs }) => {
      if (!done.includes('delete')) return deleteScheduleStep;
      return endCommand(
        0,
        (before.schedule?.at ?? 0) > nowMs
          ? 'the switchover is cancelled'
          : 'the record is deleted; a switchover that has started continues',
      );
    },
  };
}

/** Returns the scheduled switchover that has no result yet; undefined if there is none. */
export function findPendingSwitchover({ schedule: found }: Pick<View, 'schedule'>): ScheduledSwitchover | undefined {
  return found?.result === undefined ? found : undefined;
}

/**
 * Returns the pending switchover if it is scheduled for this time and this node. The node is compared too, because a
 * replaced schedule might have left a timer for the same time on another node.
 */
export function findDueSchedule(
  view: Pick<View, 'schedule'>,
  at: number,
  node: string,
): ScheduledSwitchover | undefined {
  const record = findPendingSwitchover(view);
  return record?.at === at && record.node === node ? record : undefined;
}

/**
 * Returns the systemd timer and its service. With `Persistent=true`, a node that was off at
 * the scheduled time runs the service at its next boot. The service then cancels the switchover if it is more than five
 * minutes late (`maxStartDelayMs` in scheduled-run.ts). See systemd.timer(5).
 */
function buildTimerUnits(
  resource: string,
  { at, waitForTransactions: limit, acceptLoss }: WantedSwitchover,
  program: string,
): UnitInstallation {
  const argv = [program, 'switchover', '--resource', resource, '--scheduled', String(at)];
  if (limit !== undefined) argv.push(`--wait-for-transactions=${limit}`);
  if (acceptLoss === true) argv.push('--accept-loss');
  const service = formatUnit({
    Unit: { Description: 'A scheduled switchover of PostgreSQL', After: 'pacemaker.service' },
    Service: { Type: 'oneshot', ExecStart: argv },
  });
  const timer = formatUnit({
    Unit: { Description: 'The time of a scheduled switchover of PostgreSQL' },
    Timer: { OnCalendar: formatCibTime(at).replace('Z', ' UTC'), AccuracySec: '1s', Persistent: 'true' },
    Install: startWithTimers,
  });
  const files = [
    { path: serviceFile, text: service },
    { path: timerFile, text: timer },
  ];
  return { files, enable: [timerName], restart: [timerName] };
}

/**
 * Removes the systemd timer of the switchover and its service file. The service runs this command itself, and keeps
 * running until it ends.
 */
export const removeTimerArgv: Argv = [
  'sh',
  '-euc',
  `systemctl --quiet disable --now ${timerName}; rm -f ${timerFile} ${serviceFile}; systemctl daemon-reload`,
];
