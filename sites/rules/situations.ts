// Decides which steps a site takes in each `Situation` (classification.ts). An interruption between two steps leaves a safe state, from
// which `cfha sites watch` continues at its next check.
import { findOtherSite } from '../config/site-name.ts';
import { createDecision, refusesCheck, type Decision, type Facts, type LogLine, type Step } from './facts.ts';
import { findSituation, type Situation } from './classification.ts';
import { isOtherSiteRogue, formatOtherRogueWarning, stopForLaterEpoch, stopForLaterTimeline } from './step-down.ts';
import {
  continueTakeover,
  isBehindRegionFailover,
  grantRegionTicket,
  suspendTakeover,
  continueRegionEpoch,
} from './region.ts';
import { calculateEpochWaitMs, calculateNextEpoch, findAgreedEpoch } from '../lease/majority.ts';
import { addRestOfLease, describeExcessiveLoss } from './loss/bound.ts';

type SituationRule = (facts: Facts) => Decision;

// prettier-ignore
export const rulesBySituation: Readonly<Record<Situation, SituationRule>> = {
  'no gate':                   createMissingGate,
  stopped:                     closeGateOfStoppedServer,
  'hung server':               skipLeaseRenewal,
  'later timeline there':      stopForLaterTimeline,
  'later epoch there':         stopForLaterEpoch,
  'first epoch':               beginEpoch('Beginning the first epoch,'),
  'epoch granted':             useGrantedEpoch,
  primary:                     renewLeaseOfPrimary,
  'primary without witnesses': openGateWithoutWitnesses,
  'promotion interrupted':     continuePromotion,
  standby:                     followPrimary,
  'two standbys':              reportTwoStandbys,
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
  'region must rejoin':         waitInRegion('WARNING', 'The voters do not name this region as the primary site: it has no primary. Run cfha sites status'),
  'takeover of the region':     waitInRegion('INFO', 'This region has acquired the next epoch: waiting for its promotion'),
  'takeover interrupted':       continueTakeover,
  'takeover suspended':         suspendTakeover,
  'blocked by the other region': waitInRegion('WARNING', 'The other site has acquired a later epoch (turn as the primary): the port stays closed to clients. Run cfha sites status'),
};

/**
 * The situations in which a standby cannot reach the other site's PostgreSQL. `cfha sites watch` applies the rules for these situations
 * only once per `failover.interval`; see `isFailureCountDue`.
 */
const failedCheckSituations: readonly Situation[] = [
  'failed check',
  'limit without witnesses',
  'not eligible',
  'loss above the limit',
  'waiting for a majority',
  'promotion',
];

/** Returns the steps and log lines for the site's situation. `counted`: whether a failed check counts toward `failover.failures` now. */
export function decideSiteSteps(facts: Facts, counted = true): Decision {
  const situation = findSituation(facts);
  return counted || !failedCheckSituations.includes(situation)
    ? rulesBySituation[situation](facts)
    : createDecision([
        'DEBUG',
        `${getOtherHostName(facts)} is down; not counted, because only one failed check counts per failover.interval`,
      ]);
}

/**
 * Returns the steps that ask the voters for a new epoch. The requested epoch is saved first, so that the site recognises it after an
 * interruption.
 */
export function planEpochAcquisition(epoch: number): readonly Step[] {
  return [
    { do: 'save state', state: { requested: epoch } },
    { do: 'acquire lease', epoch },
    { do: 'save state', state: { epoch } },
  ];
}

/**
 * Returns the steps that promote this site and open PostgreSQL's port to clients. In a region Pacemaker may promote another node, so
 * `cfha sites watch` on the promoted node opens the port later.
 */
function planPromotion({ reports, region, loss }: Facts, epoch: number): readonly Step[] {
  const open: Step = reports === undefined ? { do: 'open gate' } : { do: 'renew lease', epoch };
  return [
    { do: 'promote', loss },
    { do: 'save state', state: { failures: 0 } },
    ...(region === undefined ? [open] : []),
  ];
}

/** Returns a rule that logs `line`, closes PostgreSQL's port to clients if it is open, and changes nothing else. */
function waitInRegion(...line: LogLine): SituationRule {
  return (facts) => createDecision(line, ...planGateClosing(facts));
}

function planGateClosing({ gate }: Facts): readonly Step[] {
  return gate === 'open' ? [{ do: 'close gate' }, { do: 'end sessions' }] : [];
}

function getOtherHostName({ hosts, site }: Facts): string {
  return hosts[findOtherSite(site)];
}

function createMissingGate(): Decision {
  return createDecision(['WARNING', 'The gate (packet filter) is missing: creating it, closed'], { do: 'make gate' });
}

function closeGateOfStoppedServer(facts: Facts): Decision {
  return createDecision(['DEBUG', 'PostgreSQL is not running locally.'], ...planGateClosing(facts));
}

/**
 * The rule for a PostgreSQL that does not answer. The site does not renew its lease, so the port closes to clients when the lease expires.
 */
function skipLeaseRenewal({ reports }: Facts): Decision {
  const renewal = reports === undefined ? '.' : ': its lease is not renewed.';
  return createDecision(['WARNING', `The local database does not answer${renewal}`]);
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
  return isOtherSiteRogue(facts)
    ? createDecision(['ERROR', formatOtherRogueWarning(facts)], renewal)
    : createDecision(['INFO', "I'm already the primary, nothing to do."], renewal);
}

function openGateWithoutWitnesses({ gate }: Facts): Decision {
  return gate === 'open'
    ? createDecision(['INFO', "I'm already the primary, nothing to do."])
    : createDecision(['INFO', 'Opening port'], { do: 'open gate' });
}

function continuePromotion(facts: Facts): Decision {
  const epoch = facts.state.requested;
  const steps: readonly Step[] = [{ do: 'save state', state: { epoch } }, ...planPromotion(facts, epoch)];
  return createDecision(['INFO', 'Continuing an interrupted promotion'], ...steps);
}

/** The rule for a standby whose primary answers: blocks clients, resets the count of failed checks, and saves the primary's epoch. */
function followPrimary(facts: Facts): Decision {
  const epoch = findStreamedEpoch(facts);
  const { failures, followed } = facts.state;
  const steps: Step[] = [...planGateClosing(facts)];
  if (failures > 0) steps.push({ do: 'save state', state: { failures: 0 } });
  if (epoch !== undefined && epoch !== followed) steps.push({ do: 'save state', state: { followed: epoch } });
  return failures > 0
    ? createDecision(['INFO', 'Resetting failure count to 0'], ...steps)
    : createDecision(['DEBUG', `Primary ${getOtherHostName(facts)} is up, nothing to do.`], ...steps);
}

/**
 * Returns the epoch whose WAL this standby receives, as the other site's voter reports it. Returns undefined unless this site streams on
 * the other site's timeline. Returns 0 if the other site is a region that has promoted another node, and this standby has not reached the
 * new timeline. That failover keeps the epoch, but this standby lacks the new data. The 0 prevents its automatic promotion.
 */
function findStreamedEpoch(facts: Facts): number | undefined {
  if (isBehindRegionFailover(facts)) return 0;
  const { streams, reports, site } = facts;
  const report = reports?.other;
  return streams && report?.holder === findOtherSite(site) ? report.epoch : undefined;
}

/**
 * The rule for two standbys: no site is promoted. If the other site is a Pacemaker cluster, it may be failing over between its own nodes,
 * and then soon has a primary again.
 */
function reportTwoStandbys(facts: Facts): Decision {
  const there = getOtherHostName(facts);
  if (facts.isOtherRegion !== true) {
    const text = `${there} answers, but it is a standby as well. No site is the primary: run cfha sites failover on one of the two`;
    return createDecision(['WARNING', text], ...planGateClosing(facts));
  }
  const text = `${there} answers only with standbys: waiting for a failover within that region. If none follows, run cfha status there`;
  const reset: readonly Step[] = facts.state.failures > 0 ? [{ do: 'save state', state: { failures: 0 } }] : [];
  return createDecision(['WARNING', text], ...planGateClosing(facts), ...reset);
}

function describeFailedCheck(facts: Facts): string {
  const because = facts.other.answers ? '' : `: ${facts.other.because}`;
  return `${getOtherHostName(facts)} ${refusesCheck(facts.other) ? 'runs, but fails the check' : 'is down'}${because}`;
}

function waitWhileOtherSiteLives(facts: Facts): Decision {
  const reset: readonly Step[] = facts.state.failures > 0 ? [{ do: 'save state', state: { failures: 0 } }] : [];
  return createDecision(
    ['WARNING', `${describeFailedCheck(facts)}. That server may be committing: not promoting myself`],
    ...reset,
  );
}

function waitForOtherRole(facts: Facts): Decision {
  return createDecision([
    'WARNING',
    `${describeFailedCheck(facts)}. That server may be the primary: the port stays closed to clients`,
  ]);
}

function waitForAcceptedLoss(facts: Facts): Decision {
  const advice = `Bring ${getOtherHostName(facts)} back, or give up those commits with cfha sites failover --accept-loss`;
  const text = `${describeFailedCheck(facts)}. Not promoting myself: ${describeExcessiveLoss(facts)}. ${advice}`;
  return createDecision(['WARNING', text], planFailureIncrement(facts));
}

function createFailedCheckDecision(facts: Facts, text: string, ...steps: readonly Step[]): Decision {
  const log = [
    ['INFO', describeFailedCheck(facts)],
    ['INFO', text],
  ] as const;
  return { exit: 0, steps, log };
}

function planFailureIncrement({ state }: Facts): Step {
  return { do: 'save state', state: { failures: state.failures + 1 } };
}

function countFailure(facts: Facts): Decision {
  const { site, state, limit } = facts;
  const text =
    site === 'first'
      ? 'Only an administrator promotes the first site: run cfha sites failover'
      : `Current failure count ${state.failures + 1} less than threshold ${limit}, waiting`;
  return createFailedCheckDecision(facts, text, planFailureIncrement(facts));
}

function promoteWithoutWitnesses(facts: Facts): Decision {
  const text = `${facts.limit} failures reached, promoting myself to primary`;
  const epoch = facts.state.epoch + 1;
  return createFailedCheckDecision(facts, text, { do: 'save state', state: { epoch } }, ...planPromotion(facts, epoch));
}

function waitForConfirmation(facts: Facts): Decision {
  const there = getOtherHostName(facts);
  const state = facts.other.answers ? 'is not the standby of this site' : 'is down';
  return createDecision(
    [
      'WARNING',
      `${there} ${state}, and failover.automatic is false: the port stays closed to clients. If ${there} is off, run cfha sites confirm-off ${there}, which gives up the commits that only ${there} has`,
    ],
    ...planGateClosing(facts),
  );
}

function waitForAdministrator(facts: Facts): Decision {
  return createFailedCheckDecision(
    facts,
    `${facts.limit} failures reached, but this site has not streamed from the last primary, so an administrator must decide: run cfha sites failover, which gives up the commits that only that primary has`,
  );
}

function waitForMajority(facts: Facts): Decision {
  const message = `${facts.limit} failures reached, ${describeMissingMajority(facts)}`;
  return createFailedCheckDecision(facts, message, planFailureIncrement(facts));
}

function describeMissingMajority({ reports, site }: Facts): string {
  const waitMs = reports && calculateEpochWaitMs(reports, site);
  if (reports === undefined || waitMs === undefined)
    return 'but too few witnesses answer, or this site’s own voter does not: not promoting myself';
  return findAgreedEpoch(reports) === undefined
    ? 'but the witnesses disagree about the last primary: not promoting myself'
    : `waiting ${Math.ceil(waitMs)} ms until the other site’s lease has expired`;
}

function promoteAtFailureLimit(facts: Facts): Decision {
  const epoch = calculateNextEpoch(facts);
  const steps = [
    ...planLeaseWait(facts),
    ...planEpochAcquisition(epoch),
    ...planPromotion(addRestOfLease(facts), epoch),
  ];
  return createFailedCheckDecision(facts, `${facts.limit} failures reached, promoting myself to primary`, ...steps);
}

/**
 * Returns the step that waits until the other site's lease has expired. The step waits 5 % longer than the voters report, because the
 * hosts' clocks may run at different speeds.
 */
function planLeaseWait({ reports, site }: Facts): readonly Step[] {
  const waitMs = reports && calculateEpochWaitMs(reports, site);
  return waitMs === undefined || waitMs === 0 ? [] : [{ do: 'wait', ms: Math.ceil(waitMs * 1.05) + 20 }];
}
