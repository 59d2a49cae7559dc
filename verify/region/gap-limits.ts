// The longest time for which clients may be unable to write during a drill (the gap). If every node runs the watcher
// (cfha-watcher.service), which shortens failovers, the limits follow from the region's timeouts
// (docs/operate/tuning.md). Other regions, such as those with the pgsql agent, have wider limits.
import { parseDurationSeconds } from '../../lib/pacemaker/cib/values.ts';
import { isSbdDevice } from '../../lib/pacemaker/fencing/device.ts';
import type { CibFacts } from '../../status/facts/cib-facts.ts';
import { listFenceDevices, readFencingProperty } from '../../status/facts/cib-queries.ts';
import type { InspectedHost } from '../../status/facts/inspection.ts';

/** Seconds without an acknowledged write, for each kind of failure of the primary. */
export type GapLimits = Readonly<Record<'switchover' | 'crash' | 'freeze' | 'nodeLoss', number>>;

const limitsWithoutWatcher: GapLimits = { switchover: 30, crash: 60, freeze: 300, nodeLoss: 60 };

/**
 * Seconds allowed for the demotion, the election, the promotion and the move of the virtual IP. Idle test machines need
 * two seconds; the rest is a margin for busy machines.
 */
const takeoverSeconds = 20;
/** Seconds that a fence device may need to switch a machine off and on. */
const fencingSeconds = 15;
/** Seconds after which cfha-watcher.service kills a frozen primary. */
const freezeDetectionSeconds = 10;

/**
 * Returns how long clients may wait in each kind of drill. The limits depend on whether and how cfha-watcher.service
 * runs on the nodes, on Corosync's timeouts, and on the fencing delay.
 */
export function calculateGapLimits(cib: CibFacts, nodes: readonly InspectedHost[]): GapLimits {
  const sbdSeconds = calculateSbdFencingSeconds(cib);
  if (nodes.some(({ watcher }) => watcher === undefined))
    return { ...limitsWithoutWatcher, nodeLoss: limitsWithoutWatcher.nodeLoss + sbdSeconds };
  const killsFrozen = nodes.every(({ watcher }) => watcher === 'full');
  const delaySeconds = parseDurationSeconds(cib.properties['priority-fencing-delay']) ?? 0;
  const detectionSeconds = Math.max(...nodes.map(calculateLossDetectionSeconds));
  return {
    switchover: takeoverSeconds,
    crash: takeoverSeconds,
    freeze: killsFrozen ? freezeDetectionSeconds + takeoverSeconds : limitsWithoutWatcher.freeze,
    nodeLoss: Math.ceil(detectionSeconds + delaySeconds + Math.max(fencingSeconds, sbdSeconds) + takeoverSeconds),
  };
}

/**
 * Returns the seconds until Corosync reports a lost node: the token timeout and the consensus timeout. A quorum device
 * votes only when it has given up that node, after 1.2 times its own timeout.
 */
function calculateLossDetectionSeconds({ corosync }: InspectedHost): number {
  const tokenMs = Number(corosync['runtime.config.totem.token'] ?? 3000);
  const voteMs =
    corosync['quorum.device.model'] === undefined ? 0 : 1.2 * Number(corosync['quorum.device.timeout'] ?? 10_000);
  return Math.max(voteMs, tokenMs + Number(corosync['runtime.config.totem.consensus'] ?? 1.2 * tokenMs)) / 1000;
}

/**
 * Returns the longest time of a fencing by sbd; 0 without sbd. If sbd uses a shared disk, a fencing takes sbd's
 * `msgwait`, which is not in the CIB. The fence agent's `power_timeout` (30 s by default) must exceed `msgwait`, and so
 * serves as an upper limit.
 */
function calculateSbdFencingSeconds(cib: CibFacts): number {
  const { primitives } = cib;
  const all = primitives
    .filter(isSbdDevice)
    .map(({ attributes }) => parseDurationSeconds(attributes['power_timeout']) ?? 30);
  const waitSeconds = parseDurationSeconds(readFencingProperty(cib, 'watchdog-timeout')) ?? 0;
  // The wait for a watchdog begins when the fence devices have failed.
  const timeouts = listFenceDevices(cib).map(
    ({ attributes }) => parseDurationSeconds(attributes['pcmk_reboot_timeout']) ?? 60,
  );
  return Math.max(waitSeconds > 0 ? timeouts.reduce((sum, seconds) => sum + seconds, waitSeconds) : 0, ...all);
}
