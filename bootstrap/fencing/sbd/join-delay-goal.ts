// The goal that Corosync starts as late as sbd lets Pacemaker start. A fenced node that boots quickly would otherwise
// be a member without Pacemaker. The cluster waits for the probes of such a "pending" node before it starts the virtual
// IP or promotes a standby.
import { formatUnit, type Directives } from '../../../lib/host/system-files/unit-text.ts';
import { withSizeAndHash, type RegionContext } from '../../context.ts';
import { joinDelayDropInPath as path } from '../../../region/inventory/paths.ts';
import { findDiskFencingSeconds, findStartDelaySeconds } from '../../../region/inventory/watchdog-level.ts';
import type { Goal } from '../../engine/goal.ts';
import { reloadSystemdCommand, requireFiles, requireOnEachNode } from '../../hosts/goals.ts';

const id = 'fencing/join-delay';

export function buildJoinDelayGoal(context: RegionContext): Goal {
  const seconds = findStartDelaySeconds(context.spec);
  if (seconds === undefined) return buildNoDelayGoal(context);
  const afterBoot = findDiskFencingSeconds(context.spec);
  const content = formatUnit({
    comment: 'Written by cfha: Corosync waits as long as sbd does, so that a fenced node cannot hold up the failover.',
    Service: [
      { ExecStartPre: `/bin/sleep ${seconds}` },
      ...(afterBoot === undefined ? [] : [waitForUptime(afterBoot)]),
    ],
  });
  const file = withSizeAndHash({ path, mode: '0644', owner: 'root', content, description: 'the delay of Corosync' });
  return {
    id,
    title: `a node that boots stays out of the cluster for ${afterBoot ?? seconds} s, until its fencing has ended`,
    ...requireFiles(context, [file], reloadSystemdCommand),
  };
}

const systemdStartSeconds = 90;

/**
 * Pacemaker stops for good on a node that hears of its own fencing, and with a shared disk sbd does not reset it. The
 * wait counts from the boot, so it adds nothing to a later `pcs cluster start`, which gives up after 60 s.
 */
function waitForUptime(seconds: number): Directives {
  return {
    ExecStartPre: ['/bin/sh', '-c', `until [ "$(cut -d. -f1 /proc/uptime)" -ge ${seconds} ]; do sleep 1; done`],
    TimeoutStartSec: seconds + systemdStartSeconds,
  };
}

function buildNoDelayGoal(context: RegionContext): Goal {
  return {
    id,
    title: 'without sbd, Corosync starts without a delay',
    ...requireOnEachNode(
      context,
      ({ files }) => (files[path] === undefined ? [] : [`${path} is left over`]),
      (_, on) => [{ on, summary: `remove ${path}`, run: ['rm', '-f', '--', path] }, reloadSystemdCommand(on)],
    ),
  };
}
