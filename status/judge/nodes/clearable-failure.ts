// Which failures of PostgreSQL end without an administrator. Pure.
import type { NodeView, View } from '../../../lib/pacemaker/cib/region-view.ts';
import { parseDurationSeconds, readMigrationThreshold } from '../../../lib/pacemaker/cib/values.ts';
import { defaultFailureTimeoutSeconds } from '../../../meta/watcher.ts';

/**
 * True if the node has a failure that the watcher may clear. A failed start counts INFINITY, and needs a repair instead
 * of another attempt. So does a missing program: the probe after a cleanup would fail, and Pacemaker sets no timer for
 * the expiry of a failed probe. With a failure-timeout of 0 or above the default, an administrator has asked that a
 * failed node stays away.
 */
export function hasClearableFailure({ meta }: View, { failures, needsRepair }: NodeView): boolean {
  if (needsRepair === true) return false;
  const timeout = parseDurationSeconds(meta['failure-timeout']) ?? 0;
  const isBanned = failures >= (readMigrationThreshold(meta) ?? Infinity);
  return isBanned && Number.isFinite(failures) && timeout > 0 && timeout <= defaultFailureTimeoutSeconds;
}
