// What the conditions of the roles share. Pure.
import { quoted } from '../../../../lib/host/processes/shell.ts';
import { act, type Remedy } from '../../../../status/judge/finding.ts';
import { findOtherSite } from '../../../config/site-name.ts';
import { hasEnoughWitnessAnswers, isEpochSuperseded, isLeaseRunning } from '../../../lease/majority.ts';
import { getOtherHostName, type Facts } from '../../../rules/facts.ts';
import type { RecoveryReport } from '../../../rules/recovery-wait.ts';
import { findFailoverObstacle } from '../../../rules/role-change.ts';
import type { RepairAttempt } from '../../../rules/serving/repair.ts';
import { getOtherTarget, getOwnTarget } from '../../../rules/advised-commands.ts';
import type { CommandRemedy, RoleAdvice, SiteView } from '../site-view.ts';

/** What a running watch does. `attempt`: its last repair, until the server has healed. */
export type WatchWork = Readonly<{ isRejoining: boolean; attempt: RepairAttempt | undefined }>;

/** What the conditions need beside the facts of a look. */
export type Symptoms = Pick<SiteView, 'watch' | 'guard'> &
  Readonly<{
    /** Undefined unless the watch runs. */
    work?: WatchWork | undefined;
    /** PostgreSQL's systemd service. */
    unit?: string | undefined;
    lag: bigint | undefined;
    recovery?: RecoveryReport | undefined;
  }>;

export const stepSeconds = 120;
export const watchLog = 'journalctl -u cfha-global-watch';

export const waitFor = (step: string, limit = stepSeconds): Remedy => ({ kind: 'wait', step, limit });
export const inquire = (action: string): RoleAdvice => ({ remedy: act(action), isTentative: true });
export const runHere = (verb: CommandRemedy['verb'], facts: Facts): CommandRemedy => ({
  kind: 'command',
  verb,
  ...getOwnTarget(facts),
});
export const runThere = (verb: CommandRemedy['verb'], facts: Facts): CommandRemedy => ({
  kind: 'command',
  verb,
  ...getOtherTarget(facts),
});

export const quoteUnit = ({ unit = 'postgresql' }: Symptoms): string => quoted(unit);
export const describeCost = (host: string): string => `which gives up the commits that only ${host} has`;
export const hasWitnessesForFailover = ({ reports }: Facts): boolean =>
  reports === undefined || hasEnoughWitnessAnswers(reports);
export const holdsOtherSiteLease = ({ reports, site }: Facts): boolean =>
  reports !== undefined && isLeaseRunning(reports, findOtherSite(site), site);
export const hasLostEpoch = ({ reports, site, state }: Facts): boolean =>
  reports !== undefined && isEpochSuperseded(reports, site, state.epoch);

export const describeUnusedEpoch = (standby: string, primary: string): string =>
  `${standby} has acquired a later epoch (turn as the primary) without being promoted, so ${primary} cannot renew its lease`;

/**
 * Advises to bring the other site back, or else to give it up. The command's own refusals decide whether it is advised,
 * and with which option. `cause`: why this site does not serve.
 */
export function adviseFailover(facts: Facts, cause: string): RoleAdvice {
  const there = getOtherHostName(facts);
  const before = `bring ${there} back: ${cause}. If ${there} is lost, give up the commits that only ${there} has`;
  const obstacle = findFailoverObstacle(facts, { received: facts.walEnd, acceptLoss: true });
  if (obstacle !== undefined) return { remedy: act(`${before}, which is refused now: ${obstacle}`) };
  const acceptsLoss = findFailoverObstacle(facts, { received: facts.walEnd, acceptLoss: false }) !== undefined;
  return { remedy: { ...runHere('failover', facts), before, losesCommits: true, acceptsLoss } };
}
