// The rules of a standby: it follows the other site, waits, or takes over.
import { findOtherSite } from '../../config/site-name.ts';
import { calculateEpochWaitMs, calculateNextEpoch, findAgreedEpoch } from '../../lease/majority.ts';
import {
  createDecision,
  getOtherHostName,
  refusesCheck,
  takesOverByItself,
  type Decision,
  type Facts,
  type Step,
} from '../facts.ts';
import { addRestOfLease, describeExcessiveLoss } from '../loss/bound.ts';
import { isBehindRegionFailover } from '../region.ts';
import { planEpochAcquisition, planGateClosing, planPromotion, type SituationRule } from './shared.ts';
import { nameOwnCommands } from '../advised-commands.ts';

export function continuePromotion(facts: Facts): Decision {
  const epoch = facts.state.requested;
  const steps: readonly Step[] = [{ do: 'save state', state: { epoch } }, ...planPromotion(facts, epoch)];
  return createDecision(['INFO', 'Continuing an interrupted promotion'], ...steps);
}

/**
 * The rule for a standby whose primary answers: blocks clients, resets the count of failed checks, and saves the
 * primary's epoch.
 */
export function followPrimary(facts: Facts): Decision {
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
 * Returns the epoch whose WAL this standby receives, as the other site's voter reports it. Returns undefined unless
 * this site streams on the other site's timeline. Returns 0 if the other site is a region that has promoted another
 * node, and this standby has not reached the new timeline. That failover keeps the epoch, but this standby lacks the
 * new data. The 0 prevents its automatic promotion.
 */
function findStreamedEpoch(facts: Facts): number | undefined {
  if (isBehindRegionFailover(facts)) return 0;
  const { streams, reports, site } = facts;
  const report = reports?.other;
  return streams && report?.holder === findOtherSite(site) ? report.epoch : undefined;
}

/**
 * The rule for two standbys: no site is promoted. If the other site is a Pacemaker cluster, it may be failing over
 * between its own nodes, and then soon has a primary again.
 */
export function reportTwoStandbys(facts: Facts): Decision {
  const there = getOtherHostName(facts);
  if (facts.isOtherRegion !== true) {
    const text = `${there} answers, but it is a standby as well. No site is the primary: run ${nameOwnCommands(facts).status}, which names the site to promote`;
    return createDecision(['WARNING', text], ...planGateClosing(facts));
  }
  const text = `${there} answers only with standbys: waiting for a failover within that region. If none follows, run cfha status there`;
  return createDecision(['WARNING', text], ...planGateClosing(facts), ...planFailureReset(facts));
}

function describeFailedCheck(facts: Facts): string {
  const { other } = facts;
  if (other.answers) return `${getOtherHostName(facts)} runs, but has no lease, so no client reaches it`;
  return `${getOtherHostName(facts)} ${refusesCheck(other) ? 'runs, but fails the check' : 'is down'}: ${other.because}`;
}

function planFailureReset({ state }: Facts): readonly Step[] {
  return state.failures > 0 ? [{ do: 'save state', state: { failures: 0 } }] : [];
}

export function holdBackTakeover(because: string): SituationRule {
  return (facts) =>
    createDecision(
      ['WARNING', `${describeFailedCheck(facts)}. Not promoting myself: ${because}`],
      ...planFailureReset(facts),
    );
}

export function waitWhileOtherSiteLives(facts: Facts): Decision {
  return createDecision(
    ['WARNING', `${describeFailedCheck(facts)}. That server may be committing: not promoting myself`],
    ...planFailureReset(facts),
  );
}

export function waitForOtherRole(facts: Facts): Decision {
  return createDecision([
    'WARNING',
    `${describeFailedCheck(facts)}. That server may be the primary: the port stays closed to clients`,
  ]);
}

export function waitForAcceptedLoss(facts: Facts): Decision {
  const advice = `Bring ${getOtherHostName(facts)} back, or give up those commits with ${nameOwnCommands(facts).failover} --accept-loss all`;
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

export function countFailure(facts: Facts): Decision {
  const { state, limit } = facts;
  const text = takesOverByItself(facts)
    ? `Current failure count ${state.failures + 1} less than threshold ${limit}, waiting`
    : `Only an administrator promotes the first site: run ${nameOwnCommands(facts).failover}`;
  return createFailedCheckDecision(facts, text, planFailureIncrement(facts));
}

export function promoteWithoutWitnesses(facts: Facts): Decision {
  const text = `${facts.limit} failures reached, promoting myself to primary`;
  const epoch = facts.state.epoch + 1;
  return createFailedCheckDecision(facts, text, { do: 'save state', state: { epoch } }, ...planPromotion(facts, epoch));
}

export function waitForConfirmation(facts: Facts): Decision {
  const there = getOtherHostName(facts);
  const state = facts.other.answers ? 'is not the standby of this site' : 'is down';
  return createDecision(
    [
      'WARNING',
      `${there} ${state}, and failover.automatic is false: the port stays closed to clients. If ${there} is off, run cfha confirm-off ${there}, which gives up the commits that only ${there} has`,
    ],
    ...planGateClosing(facts),
  );
}

export function waitForAdministrator(facts: Facts): Decision {
  return createFailedCheckDecision(
    facts,
    `${facts.limit} failures reached, but this site has not streamed from the last primary, so an administrator must decide: run ${nameOwnCommands(facts).failover}, which gives up the commits that only that primary has`,
  );
}

export function waitForMajority(facts: Facts): Decision {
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

export function promoteAtFailureLimit(facts: Facts): Decision {
  const epoch = calculateNextEpoch(facts);
  const steps = [
    ...planLeaseWait(facts),
    ...planEpochAcquisition(epoch),
    ...planPromotion(addRestOfLease(facts), epoch),
  ];
  return createFailedCheckDecision(facts, `${facts.limit} failures reached, promoting myself to primary`, ...steps);
}

/**
 * Returns the step that waits until the other site's lease has expired. The step waits 5 % longer than the voters
 * report, because the hosts' clocks may run at different speeds.
 */
function planLeaseWait({ reports, site }: Facts): readonly Step[] {
  const waitMs = reports && calculateEpochWaitMs(reports, site);
  return waitMs === undefined || waitMs === 0 ? [] : [{ do: 'wait', ms: Math.ceil(waitMs * 1.05) + 20 }];
}
