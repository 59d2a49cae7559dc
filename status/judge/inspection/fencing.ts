// The options with which a fencing ends too soon, ends both nodes, or needs an administrator. Pure.
import { nameClusterOption, parseDurationSeconds, parseScore } from '../../../lib/pacemaker/cib/values.ts';
import { hasDecidingDevice } from '../../../lib/pacemaker/corosync/conf.ts';
import { isSbdDevice } from '../../../lib/pacemaker/fencing/device.ts';
import { listShortTimeouts } from '../../../lib/pacemaker/fencing/timeout.ts';
import type { CibFacts } from '../../facts/cib-facts.ts';
import { listFenceDevices, readFencingProperty } from '../../facts/cib-queries.ts';
import { findFenceRace } from '../fencing/drills.ts';
import { act, type Remedy } from '../finding.ts';
import { report, reportOn, type Findings, type Inspection } from './finding.ts';

const setProperty = ({ properties }: CibFacts, name: string, value: string): Remedy =>
  act(`pcs property set ${nameClusterOption(properties, name)}=${value}`);

function hasFencingDelay(cib: CibFacts): boolean {
  const seconds = parseDurationSeconds(cib.properties['priority-fencing-delay']) ?? 0;
  if (seconds > 0 && (parseScore(cib.postgres.meta['priority']) ?? 0) > 0) return true;
  return listFenceDevices(cib).some(({ attributes: a }) => (a['pcmk_delay_max'] ?? a['pcmk_delay_base']) !== undefined);
}

/**
 * Of more than two nodes only a majority fences, and a node with a watchdog resets itself when it loses quorum. With
 * no-quorum-policy=ignore, a node fences without the vote of the quorum device. access.redhat.com/solutions/91653
 */
export function findMissingDelay({ cib, view, corosync }: Inspection): Findings {
  if (view.nodes.length !== 2 || view.watchdogFencing === true) return [];
  const needsQuorum = cib.properties['no-quorum-policy']?.toLowerCase() !== 'ignore';
  if (corosync !== undefined && hasDecidingDevice(corosync) && needsQuorum) return [];
  // The status reports a short delay, unless there is a quorum device.
  if (hasFencingDelay(cib)) return corosync?.device === undefined ? [] : findFenceRace(cib, false);
  const says = 'no fencing delay is set: the nodes can fence each other, and then both are down';
  const todo = act(`pcs property set priority-fencing-delay=5s; pcs resource meta ${view.resource} priority=10`);
  return [{ code: 'FENCE_RACE', says, todo }];
}

export function findShortFencingTimeouts({ cib, view }: Inspection): Findings {
  const seconds = parseDurationSeconds(readFencingProperty(cib, 'timeout') ?? '60s') ?? 0;
  if (seconds < 40)
    return report(
      'FENCING_GIVES_UP',
      `the fencing timeout is ${seconds} s`,
      setProperty(cib, 'stonith-timeout', '60s'),
    );
  // A short timeout is intended where the watchdog is the next level.
  const { devices, watchdog } = view.fenceSetup;
  return listShortTimeouts(watchdog ? [] : devices, seconds).flatMap(({ device, allowed, needed }) => {
    const todo = act(`pcs stonith update ${device} pcmk_reboot_timeout=${needed}`);
    return report('FENCING_GIVES_UP', `${device} has ${allowed} s for a reboot, and may need ${needed} s`, todo);
  });
}

/** Even if the device fails at once each time, Pacemaker needs about a day to use up this many attempts. */
const enoughAttempts = 50_000;

export function findLimitedAttempts({ cib }: Inspection): Findings {
  const attempts = parseScore(readFencingProperty(cib, 'max-attempts') ?? '10') ?? 0;
  if (attempts >= enoughAttempts) return [];
  const todo = setProperty(cib, 'stonith-max-attempts', 'INFINITY');
  return report('FENCING_GIVES_UP', `Pacemaker stops after ${attempts} failed attempts to fence a node`, todo);
}

export function findFencingWithoutReboot({ cib }: Inspection): Findings {
  const action = readFencingProperty(cib, 'action') ?? 'reboot';
  if (action === 'reboot') return [];
  const todo = setProperty(cib, 'stonith-action', 'reboot');
  return report('FENCED_NODE_STAYS_OFF', `the action of a fencing is ${action}`, todo);
}

/** A failed hypervisor or power supply takes the fence device with it. Only sbd can then prove that the node is off. */
export function findHostLossObstacles({ cib, view, hosts, corosync }: Inspection): Findings {
  const code = 'HOST_LOSS_WAITS';
  if (hosts === undefined) return [];
  const stopped = hosts.flatMap(({ node, runsSbd }) => (runsSbd ? [] : reportOn(node, code, 'sbd does not run')));
  if (listFenceDevices(cib).some(isSbdDevice)) return stopped;
  if (view.watchdogFencing !== true)
    return report(code, 'after the loss of a host, the region waits until an administrator runs cfha confirm-off');
  if (view.nodes.length > 2 || corosync?.device !== undefined) return stopped;
  return [...stopped, ...report(code, 'the two nodes have no quorum device')];
}
