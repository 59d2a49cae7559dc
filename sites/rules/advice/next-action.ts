// Selects the line `to do` of `cfha sites status`: the one thing that an administrator should do next. The first hint
// that applies wins. The hints that only a region needs are in region.ts.
import { act, type Remedy } from '../../../status/judge/finding.ts';
import { hasEnoughWitnessAnswers, isRenewalBlocked } from '../../lease/majority.ts';
import { isWaitingForConfirmation, isWaitingForOtherRole } from '../classification.ts';
import {
  answersAsPrimary,
  answersAsStandby,
  getOtherHostName,
  refusesCheck,
  takesOverByItself,
  type Facts,
} from '../facts.ts';
import { standstillSeconds, type RecoveryReport } from '../recovery-wait.ts';
import { canFollowOtherSite } from '../region.ts';
import { hasStreamedFromLastPrimary } from '../role-change.ts';
import { holdsUnusedEpoch, isOtherSiteRogue, isRogue } from '../step-down.ts';
import { selectActionWithoutStream } from '../streaming.ts';
import { describeExcessiveLoss, exceedsLossLimit, needsAcceptedLoss } from '../loss/bound.ts';
import { warnOfRejoin } from '../loss/rejoin-warning.ts';
import {
  hintAtOwnPromotion,
  hintAtShutPrimary,
  listRepairHints,
  waitForStep,
  waitForTakeover,
  type WatchWork,
} from './automatic.ts';
import {
  adviseRejoin,
  adviseWatchStart,
  describeCost,
  getOwnHostName,
  hintAtRemedy,
  holdsOtherSiteLease,
  type ActionHint,
} from './hint.ts';
import { adviseFailover, hintAtStrandedPrimary } from './lost-site.ts';
import { listRegionHints } from './region.ts';
import { listStoppedServerHints } from './stopped-server.ts';

/** How many witnesses tried to connect to this site's PostgreSQL port, and how many reached it. */
export type PortReachability = { readonly reached: number; readonly tried: number };

/**
 * What the hints need in addition to `Facts`: the lag in bytes, the port test, and the state of the failover service.
 */
export type Symptoms = {
  /** Undefined unless the watch runs. */
  readonly work?: WatchWork | undefined;
  /** PostgreSQL's systemd service. */
  readonly unit?: string | undefined;
  readonly lag: bigint | undefined;
  readonly outside?: PortReachability | undefined;
  readonly recovery?: RecoveryReport | undefined;
  readonly watch?: 'runs' | 'stopped' | 'cron' | undefined;
  readonly guard?: 'runs' | 'stopped' | undefined;
};

const guardAdvice =
  'the guard of the barrier does not work here: run cfha sites install; if that does not help, see journalctl -u cfha-global-guard';

export const isTooFarBehind = (facts: Facts): boolean => canFollowOtherSite(facts) && exceedsLossLimit(facts);

const isOwnVoterSilent = ({ reports }: Facts): boolean => reports !== undefined && reports.own === undefined;

function hasWitnessesForFailover({ reports }: Facts): boolean {
  return reports === undefined || hasEnoughWitnessAnswers(reports);
}

/**
 * Whether this primary cannot renew its lease, because the voters have already granted its standby a later epoch. That
 * standby has not been promoted.
 */
function isLeaseBlocked(facts: Facts): boolean {
  const { server, site, reports, state, other } = facts;
  return (
    server === 'primary' &&
    answersAsStandby(other) &&
    reports !== undefined &&
    isRenewalBlocked(reports, site, state.epoch)
  );
}

/** Whether cfha's packet filter admits clients, but no witness can connect to the port. */
function isPortUnreachable({ gate }: Facts, outside: PortReachability | undefined): boolean {
  return gate === 'open' && outside?.reached === 0;
}

function listRefusedCheckHints(facts: Facts): readonly ActionHint[] {
  const { other, reports, server } = facts;
  if (!refusesCheck(other)) return [];
  const action = `find out why ${getOtherHostName(facts)} runs, but fails the check (${other.because})`;
  return [
    [
      isWaitingForOtherRole(facts),
      `${action}: it may be the primary, so the port here stays closed until it answers or stops`,
    ],
    [server === 'primary', action],
    [reports === undefined || holdsOtherSiteLease(facts), `${action}: it is not replaced while it may be committing`],
  ];
}

/** Returns what an administrator should do if this site is a primary and the other site does not answer. */
function selectActionWithoutStandby(facts: Facts): string {
  const there = getOtherHostName(facts);
  if (facts.gate !== 'open' && !hasWitnessesForFailover(facts))
    return `repair the network, or bring the witnesses or ${there} back: without their votes, this primary gets no lease`;
  return facts.rejoins === true
    ? `find out why ${there} does not answer: after a crash or a reboot, it rejoins by itself`
    : warnOfRejoin(`find out why ${there} does not answer, then run cfha sites rejoin there`);
}

/** For a standby whose primary does not answer. */
function hintWithoutPrimary(facts: Facts): ActionHint {
  const applies = facts.server === 'standby' && !facts.other.answers;
  const cause = holdsOtherSiteLease(facts) ? undefined : explainMissingTakeover(facts);
  return cause === undefined
    ? [applies, selectActionBeforePromotion(facts), waitForTakeover(facts)]
    : hintAtRemedy(applies, adviseFailover(facts, cause));
}

/** Returns why this standby waits for an administrator; undefined if it does not. */
function explainMissingTakeover(facts: Facts): string | undefined {
  const here = facts.hosts[facts.site];
  if (!hasStreamedFromLastPrimary(facts)) return `${here} has no record of streaming from it, and is not promoted`;
  if (needsAcceptedLoss(facts)) return describeExcessiveLoss(facts);
  return takesOverByItself(facts) ? undefined : `without failover.rejoin, ${here} is never promoted automatically`;
}

/** Advises waiting only while the failed checks are still being counted. */
function selectActionBeforePromotion(facts: Facts): string {
  const { state, limit } = facts;
  const there = getOtherHostName(facts);
  const log = '/var/log/pgsql-standby-check-promote.log';
  if (state.failures < limit && takesOverByItself(facts) && hasStreamedFromLastPrimary(facts))
    return `wait for the promotion here, or bring ${there} back: ${state.failures} of ${limit} checks have failed. If that count stands still, see ${log}`;
  return holdsOtherSiteLease(facts)
    ? `find out why ${there} does not answer this site: ${there} still holds the lease, so this site is not promoted`
    : `bring ${there} back, or see in ${log} why this site is not promoted yet`;
}

function hintWithoutLag(facts: Facts): ActionHint {
  if (facts.timeline === undefined)
    return [
      true,
      'the database here admits no session of cfha, so the stream is unknown: free a connection, or check its log',
    ];
  const rejoin = facts.server === 'standby' ? adviseRejoin(getOwnHostName(facts), 'act if lasting') : undefined;
  return [true, selectActionWithoutStream(facts), rejoin];
}

function listRecoveryHints(recovery: RecoveryReport | undefined): readonly ActionHint[] {
  if (recovery === undefined) return [];
  return [
    [
      recovery.advances,
      `wait: the recovery here advances: ${recovery.says}`,
      waitForStep(`the recovery (${recovery.says})`, standstillSeconds),
    ],
    [true, `find out why the recovery here has not advanced in the last second: ${recovery.says}`],
  ];
}

/**
 * Whether both sites run as primaries, and this site accepts no clients. This state can last: if the witnesses disagree
 * about which site was promoted last, neither site stops by itself.
 */
const hasTwoPrimariesWithoutLease = ({ server, gate, other, reports }: Facts): boolean =>
  reports !== undefined && server === 'primary' && gate !== 'open' && answersAsPrimary(other);

/** Returns what an administrator should do while this site blocks clients because `failover.automatic` is false. */
function describeConfirmationAdvice(facts: Facts): string {
  const there = getOtherHostName(facts);
  return facts.other.answers
    ? warnOfRejoin(
        `${there} is not the standby of this site, so the port stays closed to clients: run cfha sites rejoin on the site whose data you give up`,
      )
    : `bring ${there} back; or switch ${there} off, then run cfha sites confirm-off ${there} here, ${describeCost(there)}`;
}

/** Returns what an administrator should do next about the roles; undefined if nothing. */
export function selectNextAction(
  facts: Facts,
  seen: Symptoms,
): { sentence: string; remedy: Remedy | undefined } | undefined {
  const hints = [
    ...listRepairHints(facts, seen.work, seen.unit),
    ...(seen.watch === 'stopped' || seen.guard === 'stopped' ? [] : listRegionHints(facts)),
    ...listRecoveryHints(seen.recovery),
    hintAtStrandedPrimary(facts),
    ...listStoppedServerHints(facts, seen.unit),
    ...listPromotionHints(facts),
    ...listRunningServerHints(facts, seen),
  ];
  const [, sentence = 'nothing', remedy] = hints.find(([applies]) => applies) ?? [];
  return sentence === 'nothing' ? undefined : { sentence, remedy };
}

function listPromotionHints(facts: Facts): readonly ActionHint[] {
  const { hosts, site } = facts;
  const there = getOtherHostName(facts);
  return [
    [
      isRogue(facts),
      warnOfRejoin(
        `cfha sites rejoin on ${hosts[site]}: its database was promoted outside cfha, and the witnesses name ${there} as the primary`,
      ),
      adviseRejoin(getOwnHostName(facts)),
    ],
    [
      isOtherSiteRogue(facts),
      warnOfRejoin(
        `cfha sites rejoin on ${there}: its database was promoted outside cfha, and the witnesses name ${hosts[site]} as the primary`,
      ),
      adviseRejoin(there),
    ],
    [
      holdsUnusedEpoch(facts),
      `cfha sites switchover on ${hosts[site]}: it has acquired the last epoch (turn as the primary) without being promoted, so ${there} cannot renew its lease`,
      act('cfha sites switchover', getOwnHostName(facts)),
    ],
  ];
}

function listRunningServerHints(facts: Facts, { lag, outside, watch, guard }: Symptoms): readonly ActionHint[] {
  const { server, other, hosts, site, gate } = facts;
  const there = getOtherHostName(facts);
  return [
    [
      watch === 'stopped',
      'the failover service does not run here: systemctl start cfha-global-watch',
      adviseWatchStart(getOwnHostName(facts)),
    ],
    [guard === 'stopped', guardAdvice],
    ...listRefusedCheckHints(facts),
    [isWaitingForConfirmation(facts), describeConfirmationAdvice(facts)],
    [server === 'primary' && !other.answers, selectActionWithoutStandby(facts)],
    [
      hasTwoPrimariesWithoutLease(facts),
      warnOfRejoin(
        'both sites run as primaries: run cfha sites rejoin on the site with the lower epoch (cfha sites status --both), or on the second site if the epochs are equal',
      ),
    ],
    [
      isLeaseBlocked(facts),
      `cfha sites switchover on ${there}: it has acquired a later epoch (turn as the primary) without being promoted, so this site cannot renew its lease`,
      act('cfha sites switchover', there),
    ],
    [
      isPortUnreachable(facts, outside),
      'cfha admits clients, but no witness reaches the port: check the other firewalls',
    ],
    [!hasWitnessesForFailover(facts), 'find out why the witnesses do not answer: no failover is possible without them'],
    [isOwnVoterSilent(facts), 'the voter of this site does not answer: systemctl status cfha-global-keeper'],
    [
      server === 'primary' && gate !== 'open',
      'the port of the primary is closed to clients: journalctl -u cfha-global-watch shows why',
    ],
    hintAtOwnPromotion(facts),
    hintWithoutPrimary(facts),
    hintAtShutPrimary(facts),
    [
      server === 'standby' && answersAsStandby(other),
      `neither site is the primary: run cfha sites failover on the site with the newer WAL (${hosts[site]} or ${there})`,
    ],
    ...(lag === undefined ? [hintWithoutLag(facts)] : []),
    [
      isTooFarBehind(facts),
      `find out why this standby lags, because it would not take over: ${describeExcessiveLoss(facts)}`,
    ],
  ];
}
