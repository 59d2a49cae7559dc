// Advises to wait for what the watch does by itself, until an attempt has failed.
import { quoted } from '../../../lib/host/processes/shell.ts';
import { act, type Remedy } from '../../../status/judge/finding.ts';
import { isLeaseRunning } from '../../lease/majority.ts';
import { getOtherHostName, takesOverByItself, type Facts } from '../facts.ts';
import { exceedsLossLimit } from '../loss/bound.ts';
import { warnOfRejoin } from '../loss/rejoin-warning.ts';
import { hasStreamedFromLastPrimary } from '../role-change.ts';
import { isStorageStalled } from '../serving/own-storage.ts';
import { findRepair, type RepairAttempt } from '../serving/repair.ts';
import { adviseRejoin, getOwnHostName, hintAtRemedy, holdsOtherSiteLease, type ActionHint } from './hint.ts';

/** What a running watch does. `attempt`: its last repair, until the server has healed. */
export type WatchWork = { readonly isRejoining: boolean; readonly attempt: RepairAttempt | undefined };

const repairSeconds = 120;
export const waitForStep = (step: string, limit = repairSeconds): Remedy => ({ kind: 'wait', step, limit });

export function listRepairHints(facts: Facts, work: WatchWork | undefined, unit = 'postgresql'): readonly ActionHint[] {
  if (work === undefined) return [];
  const [node, repair] = [getOwnHostName(facts), findRepair(facts)];
  const { count = 0 } = work.attempt?.repair === repair ? { ...work.attempt } : {};
  return [
    hintAtRemedy(work.isRejoining, waitForStep(`the automatic rejoin of ${node}`)),
    hintAtRemedy(repair !== undefined && count < 2, waitForStep(`the automatic ${repair} of ${node}`)),
    hintAtRemedy(
      repair === 'restart',
      act(`PostgreSQL fails again and again: repair what journalctl -u ${quoted(unit)} names`, node),
    ),
    [
      repair === 'rejoin',
      warnOfRejoin(
        `cfha sites rejoin on ${node}: journalctl -u cfha-global-rejoin shows why the automatic rejoin has failed`,
      ),
      adviseRejoin(node),
    ],
  ];
}

/** Whether only time separates this standby from its promotion, once the other site has no lease. */
function willTakeOver(facts: Facts): boolean {
  const isHeld = facts.isPaused === true || facts.region?.isPaused === true || isStorageStalled(facts);
  return !isHeld && takesOverByItself(facts) && hasStreamedFromLastPrimary(facts) && !exceedsLossLimit(facts);
}

/** The count of failed checks still rises if the takeover fails, or if the other site keeps its lease. */
export function waitForTakeover(facts: Facts): Remedy | undefined {
  const isInTime = facts.state.failures < (holdsOtherSiteLease(facts) ? facts.limit : 2 * facts.limit + 5);
  return isInTime && willTakeOver(facts) ? waitForStep(`the takeover by ${facts.hosts[facts.site]}`) : undefined;
}

export function hintAtShutPrimary(facts: Facts): ActionHint {
  const cure = act('journalctl -u cfha-global-watch shows why the primary has no lease', getOtherHostName(facts));
  return hintAtRemedy(facts.isOtherShut === true, waitForTakeover(facts) ?? cure);
}

/**
 * A standby has the lease only during its promotion. A promotion that fails is repeated, so the advice names its log.
 */
export function hintAtOwnPromotion(facts: Facts): ActionHint {
  const { server, reports, site, other } = facts;
  return hintAtRemedy(
    server === 'standby' && !other.answers && reports !== undefined && isLeaseRunning(reports, site, site),
    {
      kind: 'act if stalled',
      step: 'the promotion',
      limit: repairSeconds,
      action: 'journalctl -u cfha-global-watch',
      node: getOwnHostName(facts),
    },
  );
}
