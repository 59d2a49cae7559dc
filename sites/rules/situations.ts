// Decides which steps a site takes in each `Situation` (classification.ts). An interruption between two steps leaves a
// safe state, from which `cfha sites watch` continues at its next check.
import {
  answersAsPrimary,
  createDecision,
  getOtherHostName,
  type Decision,
  type Facts,
  type LogLine,
  type Step,
} from './facts.ts';
import { findSituation, type Situation } from './classification.ts';
import { giveWay } from './serving/own-storage.ts';
import { isOtherSiteRogue, formatOtherRogueWarning, stopForLaterEpoch, stopForLaterTimeline } from './step-down.ts';
import { continueTakeover, grantRegionTicket, suspendTakeover, continueRegionEpoch } from './region.ts';
import { calculateNextEpoch } from '../lease/majority.ts';
import { planEpochAcquisition, planGateClosing, type SituationRule } from './steps/shared.ts';
import {
  continuePromotion,
  countFailure,
  followPrimary,
  holdBackTakeover,
  promoteAtFailureLimit,
  promoteWithoutWitnesses,
  reportTwoStandbys,
  waitForAcceptedLoss,
  waitForAdministrator,
  waitForConfirmation,
  waitForMajority,
  waitForOtherRole,
  waitWhileOtherSiteLives,
} from './steps/standby.ts';

// prettier-ignore
export const rulesBySituation: Readonly<Record<Situation, SituationRule>> = {
  'no gate':                   createMissingGate,
  stopped:                     closeGateOfStoppedServer,
  'hung server':               skipLeaseRenewal,
  'hung storage':              giveWay,
  'later timeline there':      stopForLaterTimeline,
  'later epoch there':         stopForLaterEpoch,
  'first epoch':               beginEpoch('Beginning the first epoch,'),
  'epoch granted':             useGrantedEpoch,
  primary:                     renewLeaseOfPrimary,
  'primary without witnesses': openGateWithoutWitnesses,
  'promotion interrupted':     continuePromotion,
  standby:                     followPrimary,
  'two standbys':              reportTwoStandbys,
  paused:                      holdBackTakeover('this site is paused'),
  'standby with hung storage': holdBackTakeover('the storage of this site hangs'),
  'refused check':             waitWhileOtherSiteLives,
  'unknown role there':        waitForOtherRole,
  'loss above the limit':      waitForAcceptedLoss,
  'failed check':              countFailure,
  'limit without witnesses':   promoteWithoutWitnesses,
  'waiting for confirmation':  waitForConfirmation,
  'not eligible':              waitForAdministrator,
  'waiting for a majority':    waitForMajority,
  promotion:                   promoteAtFailureLimit,

  'not promoted by Pacemaker':  waitInRegion('WARNING', 'Pacemaker has not promoted this primary: its port stays closed to clients'),
  'epoch of the region':        continueRegionEpoch,
  'unused epoch of the region': beginEpoch('Another node of this region has requested an epoch: beginning epoch'),
  'standby within the region':  waitInRegion('DEBUG', 'This node is a standby within its region, nothing to do.'),
  'region needs the ticket':    grantRegionTicket,
  'region must rejoin':         waitInRegion('WARNING', 'The voters do not name this region as the primary site: it has no primary. Run cfha status /etc/cfha/global.yaml'),
  'takeover of the region':     waitInRegion('INFO', 'This region has acquired the next epoch: waiting for its promotion'),
  'takeover interrupted':       continueTakeover,
  'takeover suspended':         suspendTakeover,
  'blocked by the other region': waitInRegion('WARNING', 'The other site has acquired a later epoch (turn as the primary): the port stays closed to clients. Run cfha status /etc/cfha/global.yaml'),
};

/**
 * The situations in which a standby cannot reach the other site's PostgreSQL. `cfha sites watch` applies the rules for
 * these situations only once per `failover.interval`; see `isFailureCountDue`.
 */
const failedCheckSituations: readonly Situation[] = [
  'failed check',
  'limit without witnesses',
  'not eligible',
  'loss above the limit',
  'waiting for a majority',
  'promotion',
];

/**
 * Returns the steps and log lines for the site's situation. `counted`: whether a failed check counts toward
 * `failover.failures` now.
 */
export function decideSiteSteps(facts: Facts, counted = true): Decision {
  const situation = findSituation(facts);
  return counted || !failedCheckSituations.includes(situation)
    ? rulesBySituation[situation](facts)
    : createDecision([
        'DEBUG',
        `${getOtherHostName(facts)} is down; not counted, because only one failed check counts per failover.interval`,
      ]);
}

/** Returns a rule that logs `line`, closes PostgreSQL's port to clients if it is open, and changes nothing else. */
function waitInRegion(...line: LogLine): SituationRule {
  return (facts) => createDecision(line, ...planGateClosing(facts));
}

function createMissingGate(): Decision {
  return createDecision(['WARNING', 'The gate (packet filter) is missing: creating it, closed'], { do: 'make gate' });
}

function closeGateOfStoppedServer(facts: Facts): Decision {
  return createDecision(['DEBUG', 'PostgreSQL is not running locally.'], ...planGateClosing(facts));
}

/**
 * The rule for a PostgreSQL that does not answer. The site does not renew its lease, so the port closes to clients when
 * the lease expires.
 */
function skipLeaseRenewal(facts: Facts): Decision {
  const { reports, other } = facts;
  // Without a lease, the server would accept commits beside its successor as soon as it runs again.
  const steps = reports === undefined && answersAsPrimary(other) ? planGateClosing(facts) : [];
  const renewal = reports === undefined ? '.' : ': its lease is not renewed.';
  return createDecision(['WARNING', `The local database does not answer${renewal}`], ...steps);
}

/** Returns the rule for a running primary that needs a new epoch. The log line is `text`, followed by the epoch. */
function beginEpoch(text: string): SituationRule {
  return (facts) => {
    const epoch = calculateNextEpoch(facts);
    return createDecision(['INFO', `${text} ${epoch}`], ...planEpochAcquisition(epoch), { do: 'renew lease', epoch });
  };
}

/** The rule for a primary that the voters have granted an epoch, but that was interrupted before it saved the epoch. */
function useGrantedEpoch({ state: { requested: epoch } }: Facts): Decision {
  const steps: readonly Step[] = [
    { do: 'save state', state: { epoch } },
    { do: 'renew lease', epoch },
  ];
  return createDecision(['INFO', `The voters have granted epoch ${epoch} to this site: continuing with it`], ...steps);
}

function renewLeaseOfPrimary(facts: Facts): Decision {
  const renewal: Step = { do: 'renew lease', epoch: facts.state.epoch };
  if (isOtherSiteRogue(facts)) return createDecision(['ERROR', formatOtherRogueWarning(facts)], renewal);
  return facts.gate === 'open'
    ? createDecision(['INFO', "I'm already the primary, nothing to do."], renewal)
    : createDecision(['DEBUG', 'This primary has no lease: asking the voters'], renewal);
}

function openGateWithoutWitnesses({ gate }: Facts): Decision {
  return gate === 'open'
    ? createDecision(['INFO', "I'm already the primary, nothing to do."])
    : createDecision(['INFO', 'Opening port'], { do: 'open gate' });
}
