// Fences a node whose storage hangs, and tells a fresh report of such a hang from an old one.
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Cib } from '../../lib/pacemaker/cib/sections.ts';
import { findClusterOption } from '../../lib/pacemaker/cib/values.ts';
import { watcherName } from '../../meta/watcher.ts';
import type { WatcherContext } from '../region.ts';
import { findReport, type Evidence, type StorageFacts } from '../../status/judge/cluster/storage-rules.ts';

/** A report that has not changed for this time comes from a guard that no longer works. */
const maxReportSilenceMs = 15_000;

/** Returns a function that compares the reports with those of its previous call. */
export function createReportFollower(readClockMs = monotonicMs): (facts: StorageFacts) => Evidence['counting'] {
  const seen = new Map<string, { readonly seconds: number; readonly changedMs: number }>();
  const follow = (name: string, seconds = 0): readonly (readonly [string, 'now' | 'recently'])[] => {
    const before = seen.get(name) ?? { seconds, changedMs: -Infinity };
    seen.set(name, seconds === before.seconds ? before : { seconds, changedMs: readClockMs() });
    if (seconds !== before.seconds) return [[name, 'now']];
    return readClockMs() - before.changedMs < maxReportSilenceMs ? [[name, 'recently']] : [];
  };
  return ({ view, reports }) =>
    Object.fromEntries(view.nodes.flatMap((node) => follow(node.name, findReport(reports, node)?.seconds)));
}

/**
 * The least time between two requests. Frequent logins could lock the fence device's account, and a fenced node needs
 * time to leave.
 */
const retrySeconds = 60;

/**
 * Returns a function that fences a node with the cluster's fencing action. That function throws if the fencing fails.
 */
export function createFencer({ exec, log }: WatcherContext): (target: string, cib: Cib) => Promise<void> {
  const dueMs = new Map<string, number>();
  return async (target, { properties }) => {
    if (monotonicMs() < (dueMs.get(target) ?? 0)) return;
    const action = findClusterOption(properties, 'stonith-action') ?? 'reboot';
    log(`the storage of ${target} makes no progress, and this node's storage works; fencing ${target}`);
    const request = `--${action === 'reboot' ? 'reboot' : 'fence'}=${target}`;
    // With the tolerance, the request of a second standby does not fence the node again.
    const { code, stderr } = await exec({
      argv: ['stonith_admin', request, '--tolerance=20', `--tag=${watcherName}`],
      timeoutMs: 300_000,
    });
    dueMs.set(target, monotonicMs() + retrySeconds * 1000);
    if (code !== 0)
      throw new OperationalError(`the fencing of ${target} has failed; next attempt in ${retrySeconds} s: ${stderr}`);
  };
}
