// How a quorum device decides a split of the cluster. See docs/operate/tuning.md.
import { hasDecidingDevice, type CorosyncConf } from '../../lib/pacemaker/corosync/conf.ts';
import type { RegionSpec } from '../file/schema.ts';
import { getClientAddress } from './virtual-ips.ts';

export const primaryHeuristic = 'exec_cfha_primary';

/**
 * The option of a new quorum device, in milliseconds. The device votes only when it has given up a silent node, after
 * up to 1.2 times this timeout. With Corosync's default of 10 s, a failover would be slower than without a device.
 */
export const newDeviceTimeouts = { timeout: '5000' } as const;

/**
 * Returns the heuristics that give the device's vote to the node with the virtual IP; without them the lowest node id
 * wins. Pacemaker cannot be asked during a split, and a test of a file could hang with the disk.
 */
export function listQuorumHeuristics(spec: RegionSpec): Readonly<Record<string, string>> {
  return {
    mode: 'sync',
    [primaryHeuristic]: `/bin/sh -c "ip -o address show to ${getClientAddress(spec)} | grep -q ."`,
  };
}

/**
 * Returns priority-fencing-delay in seconds. Where only one partition has quorum, there is no race that a delay could
 * decide. Three nodes keep the delay for the day when one leaves; Pacemaker itself skips it for a majority. `present`:
 * the corosync.conf of a cluster that exists, which keeps its delay until its device decides.
 */
export function selectFencingDelay({ fencing, quorum }: RegionSpec, present: CorosyncConf | undefined): number {
  const isDecided =
    quorum === undefined ? fencing.watchdog !== undefined : present === undefined || hasDecidingDevice(present);
  return isDecided ? 0 : fencing.delay;
}
