// The times of `fencing.watchdog`. A node without quorum resets itself, and its watchdog resets it if it hangs. So if
// all fence devices fail, the nodes with quorum only have to wait. See docs/decisions/0044.
import type { RegionSpec } from '../file/schema.ts';
import { calculateMessageWait } from '../file/schema/fencing.ts';
import { calculateStallTimes } from './corosync-timeouts.ts';
import { newDeviceTimeouts } from './quorum-device.ts';

/** The watchdog takes this fencing level and the next one, which is Pacemaker's last. */
export const firstWatchdogLevel = 8;

/**
 * The options of a quorum device, in milliseconds. A node keeps an outdated quorum for up to `sync_timeout`, so sbd
 * resets all nodes if that time exceeds the watchdog's timeout. The device needs 1.2 times `timeout` to give up a dead
 * node, and must vote within `sync_timeout`. The values suit the shortest watchdog timeout, so they stay valid while
 * that timeout changes from node to node.
 */
export const quorumDeviceTimeouts = { ...newDeviceTimeouts, sync_timeout: '9000' } as const;

/** pcs waits 60 s for the start of a node. */
const maxStartDelaySeconds = 40;

export type WatchdogLevel = {
  readonly device: string;
  readonly resetSeconds: number;
  /**
   * How long the other nodes wait for the reset: the time in which the node notices its loss of quorum, and the
   * watchdog's timeout.
   */
  readonly waitSeconds: number;
  /**
   * Keeps a node that boots quickly out of Pacemaker until its fencing has ended. Otherwise the node would be reset
   * once more.
   */
  readonly startDelaySeconds: number;
};

/** Returns undefined without `fencing.watchdog`. */
export function findWatchdogLevel(spec: RegionSpec): WatchdogLevel | undefined {
  const { watchdog } = spec.fencing;
  if (watchdog === undefined) return undefined;
  // The watchdog must not end a stall that Corosync tolerates. sbd feeds the watchdog once a second.
  const resetSeconds = Math.max(watchdog.timeout, Math.ceil(calculateStallTimes(spec).lost) + 1);
  return {
    device: watchdog.device,
    resetSeconds,
    waitSeconds: 2 * resetSeconds,
    startDelaySeconds: Math.min(3 * resetSeconds, maxStartDelaySeconds),
  };
}

/** Returns how long sbd delays the start of Pacemaker; undefined without sbd. */
export function findStartDelaySeconds(spec: RegionSpec): number | undefined {
  const { sbd } = spec.fencing;
  return sbd === undefined ? findWatchdogLevel(spec)?.startDelaySeconds : calculateMessageWait(sbd);
}

/** For the election of a coordinator, the vote of a quorum device, and the fence agent's own work. */
const fencingMarginSeconds = 15;

/**
 * Returns the longest time from a node's own reset to the end of its fencing through a shared disk; undefined without
 * `fencing.sbd`. sbd's start delay covers only `msgwait`, which starts when the peer has noticed the loss.
 */
export function findDiskFencingSeconds(spec: RegionSpec): number | undefined {
  const { sbd, delay } = spec.fencing;
  if (sbd === undefined) return undefined;
  return Math.ceil(calculateStallTimes(spec).lost) + delay + calculateMessageWait(sbd) + fencingMarginSeconds;
}
