// What the storage guard does on a standby: it gathers the evidence about the primary's storage, and fences a stalled primary.
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Cib } from '../../lib/pacemaker/cib/sections.ts';
import { findPrimaryNode } from '../../lib/pacemaker/cib/region-view.ts';
import { watcherName } from '../../meta/watcher.ts';
import type { WatcherContext } from '../watcher/region.ts';
import { findReport, type StandbyEvidence, type StorageFacts } from './rules.ts';

/** A report that has not changed for this time comes from a guard that no longer works. */
const maxReportSilenceMs = 15_000;

/** Returns a function that compares the primary's report with that of the previous call. */
export function createReportFollower(
  readClockMs = monotonicMs,
): (facts: StorageFacts) => StandbyEvidence['primaryReport'] {
  let before: { readonly primary: string | undefined; readonly seconds: number } = { primary: undefined, seconds: 0 };
  let advancedMs = -Infinity;
  return ({ view, reports }) => {
    const node = findPrimaryNode(view);
    const now = { primary: node?.name, seconds: findReport(reports, node)?.seconds ?? 0 };
    const advances = now.primary === before.primary && now.seconds !== before.seconds;
    before = now;
    if (!advances) return readClockMs() - advancedMs < maxReportSilenceMs ? 'has advanced' : 'stands';
    advancedMs = readClockMs();
    return 'advances';
  };
}

/** The least time between two requests. Frequent logins could lock the fence device's account, and a fenced node needs time to leave. */
const retrySeconds = 60;

/** Returns a function that fences a node with the cluster's fencing action. That function throws if the fencing fails. */
export function createFencer({ exec, log }: WatcherContext): (target: string, cib: Cib) => Promise<void> {
  const dueMs = new Map<string, number>();
  return async (target, { properties }) => {
    if (monotonicMs() < (dueMs.get(target) ?? 0)) return;
    const { 'stonith-action': former = 'reboot', 'fencing-action': action = former } = properties;
    log(`the storage of the primary ${target} makes no progress, and this standby's storage works; fencing ${target}`);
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
