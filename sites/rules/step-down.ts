// Decides when a primary stops because the other site was promoted. In a pair with witnesses, the decision depends on
// which site the witnesses name for the last epoch. The other site's PostgreSQL must also answer as a primary, but that
// answer alone stops nothing.
import {
  answersAsPrimary,
  createDecision,
  getOtherHostName,
  planClientCutOff,
  type Decision,
  type Facts,
  type Step,
} from './facts.ts';
import { findAgreedEpoch, isEpochSuperseded } from '../lease/majority.ts';
import { rejoinWarning } from './loss/rejoin-warning.ts';
import { nameOtherCommands, nameOwnCommands } from './advised-commands.ts';

/** Whether the other site answers as a primary with the same system identifier as this site. */
function isOtherPrimary({ other, systemId }: Facts): boolean {
  return answersAsPrimary(other) && other.systemId === systemId;
}

/**
 * For a pair without witnesses: whether the other site is a primary that was promoted after this site. If both
 * primaries have the same timeline, the second site steps down.
 */
export function isOtherPrimaryPromotedLater(facts: Facts): boolean {
  const { other, timeline = 0, site, reports } = facts;
  if (reports !== undefined || !other.answers || !isOtherPrimary(facts)) return false;
  return other.timeline > timeline || (other.timeline === timeline && site === 'second');
}

/**
 * Whether the other site has replaced this primary: the witnesses report a later epoch of that site, and that site runs
 * as a primary.
 */
export function isSupersededByOtherSite(facts: Facts): boolean {
  const { reports, site, state } = facts;
  return reports !== undefined && isEpochSuperseded(reports, site, state.epoch) && isOtherPrimary(facts);
}

/**
 * Whether this site is a rogue: a primary that was promoted by hand or by another program, without a vote of the
 * witnesses.
 */
export function isRogue({ server, reports, site, state }: Facts): boolean {
  if (server !== 'primary' || reports === undefined) return false;
  return state.followed > state.epoch && isEpochSuperseded(reports, site, state.epoch);
}

/** Whether this site holds the last epoch, and so is the rightful primary, according to a majority of the witnesses. */
export function holdsLastEpoch({ reports, site, state }: Facts): boolean {
  const agreed = reports === undefined ? undefined : findAgreedEpoch(reports);
  return agreed?.holder === site && agreed.epoch === state.epoch;
}

/** Whether the other site is a rogue: its PostgreSQL is a primary, although this site holds the last epoch. */
export function isOtherSiteRogue(facts: Facts): boolean {
  return facts.server !== 'standby' && holdsLastEpoch(facts) && isOtherPrimary(facts);
}

/**
 * Whether this standby has won the last vote for the primary's role, but was never promoted. The other site's primary
 * then cannot renew its lease.
 */
export function holdsUnusedEpoch(facts: Facts): boolean {
  return facts.server === 'standby' && holdsLastEpoch(facts) && isOtherPrimary(facts);
}

const stopPrimarySteps: readonly Step[] = [...planClientCutOff('the other site is the primary'), { do: 'stop server' }];

/**
 * Returns the steps that stop this primary in a pair without witnesses. PostgreSQL's start at boot is not disabled,
 * because the only evidence is the other site's answer, which could be forged.
 */
export const stopForLaterTimeline = (facts: Facts): Decision =>
  createDecision(
    [
      'ERROR',
      `${getOtherHostName(facts)} answers as the primary of a later timeline, and the pair has no witnesses: stopping the local database. Run ${nameOwnCommands(facts).rejoin} here. ${rejoinWarning}.${describeKeepingOwnData(facts)}`,
    ],
    ...stopPrimarySteps,
  );

/**
 * Returns advice on how to keep this site's data. After `cfha confirm-off` here, this site may have accepted the
 * latest writes although its timeline is older.
 */
function describeKeepingOwnData(facts: Facts): string {
  const there = getOtherHostName(facts);
  return facts.needsConfirmation === true
    ? ` To keep the data of this site instead: stop PostgreSQL on ${there}, start it here, run cfha confirm-off ${there}, then ${nameOtherCommands(facts).rejoin} on ${there}.`
    : '';
}

/**
 * Returns the steps that stop this primary and disable its start at boot, because the witnesses report the other site
 * as a later primary.
 */
export const stopForLaterEpoch = (facts: Facts): Decision =>
  createDecision(
    [
      'ERROR',
      isRogue(facts)
        ? formatOwnRogueWarning(facts)
        : `${getOtherHostName(facts)} is the primary now. Stopping the local database; run ${nameOwnCommands(facts).rejoin} here. ${rejoinWarning}`,
    ],
    ...stopPrimarySteps,
    { do: 'start at boot', enabled: false },
  );

const formatOwnRogueWarning = (facts: Facts): string =>
  `The local database was promoted outside cfha (pg_promote, pg_ctl promote), and ${getOtherHostName(facts)} is the primary. Stopping the local database; run ${nameOwnCommands(facts).rejoin} here. ${rejoinWarning}`;

const isOtherTimelineOlder = ({ other, timeline = 0 }: Facts): boolean => other.answers && other.timeline < timeline;

/** Returns the log line that warns about a primary on the other site that was promoted outside cfha. */
export const formatOtherRogueWarning = (facts: Facts): string =>
  `${getOtherHostName(facts)} runs as a primary too, but this site holds epoch ${facts.state.epoch}. The other site ${isOtherTimelineOlder(facts) ? 'is the former primary' : 'was promoted outside cfha'}, and its port stays closed to clients. This site stays the primary. Run ${nameOtherCommands(facts).rejoin} there. ${rejoinWarning}`;
