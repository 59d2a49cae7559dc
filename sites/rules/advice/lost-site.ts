// The advice for a site that cannot serve by itself while the other site does not answer.
import type { Remedy } from '../../../status/judge/finding.ts';
import { getOtherHostName, type Facts } from '../facts.ts';
import { findFailoverObstacle } from '../role-change.ts';
import { describeLaterEpoch, isStrandedPrimary } from '../serving/stranded.ts';
import { isRogue } from '../step-down.ts';
import { getOwnHostName, hintAtRemedy, holdsOtherSiteLease, type ActionHint } from './hint.ts';

/**
 * Advises to bring the other site back, or else to give it up. The command's own refusals decide whether it is advised,
 * and with which option. `cause`: why this site does not serve.
 */
export function adviseFailover(facts: Facts, cause: string): Remedy {
  const [node, there] = [getOwnHostName(facts), getOtherHostName(facts)];
  const refuse = (acceptLoss: boolean) => findFailoverObstacle(facts, { received: facts.walEnd, acceptLoss });
  const [advice, obstacle] = [
    `bring ${there} back: ${cause}. If ${there} is lost, give up the commits that only ${there} has`,
    refuse(true),
  ];
  if (obstacle !== undefined) return { kind: 'act', action: `${advice}, which is refused now: ${obstacle}` };
  const command = refuse(false) === undefined ? 'cfha sites failover' : 'cfha sites failover --accept-loss';
  return { kind: 'act', action: `${advice}: ${command}`, node, lossy: true, successor: node };
}

export function hintAtStrandedPrimary(facts: Facts): ActionHint {
  const cause = isRogue(facts) ? `${getOwnHostName(facts)} was promoted outside cfha` : describeLaterEpoch(facts);
  return holdsOtherSiteLease(facts)
    ? [isStrandedPrimary(facts), `repair the link to ${getOtherHostName(facts)}, which holds the lease: ${cause}`]
    : hintAtRemedy(isStrandedPrimary(facts), adviseFailover(facts, cause));
}
