// Decides whether a pair may be paused or resumed, and what the administrator reads before that. Pure.
import type { Plan } from '../../lib/command/plan.ts';
import type { Pause } from '../../lib/pacemaker/cib/pause.ts';
import { formatLocalTime } from '../../status/judge/cluster/pause-text.ts';
import { takesOverByItself, type Facts } from '../rules/facts.ts';
import { isStandbyWithinRegion } from '../rules/region.ts';
import { mustGiveWay } from '../rules/serving/own-storage.ts';
import { findRepair } from '../rules/serving/repair.ts';
import type { PauseAnswer, PauseState } from './messages.ts';

/**
 * A takeover counts from the first failed check, and even if the witnesses or the limit of the loss hold it back for
 * now.
 */
export function predictSiteReaction(present: Facts): PauseState['reaction'] {
  const facts = { ...present, isPaused: false };
  const isCandidate = facts.server === 'standby' && takesOverByItself(facts) && !isStandbyWithinRegion(facts);
  if (isCandidate && isOtherSiteDown(facts)) return 'takeover';
  return mustGiveWay(facts) ? 'give way' : findRepair(facts);
}

const isOtherSiteDown = ({ other, isOtherShut }: Facts): boolean => !other.answers || isOtherShut === true;

export const listPauseStates = (answers: readonly PauseAnswer[]): readonly PauseState[] =>
  answers.filter((one) => 'server' in one);

export const listUnanswered = (answers: readonly PauseAnswer[]): readonly string[] =>
  answers.flatMap((one) => ('problem' in one ? `${one.host}: ${one.problem}` : []));

const joinHosts = (answers: readonly PauseAnswer[]): string => answers.map(({ host }) => host).join(', ');

export function planPairPause(answers: readonly PauseAnswer[], { until, why }: Pause): Plan {
  const unanswered = listUnanswered(answers);
  if (unanswered.length > 0)
    return {
      refused: `a host does not answer, and would not be paused: ${unanswered.join('; ')}`,
      todo: 'repair that host or its login; to pause only one site, add --on with its name',
    };
  return {
    plan: [
      `no takeover, restart or rejoin happens by itself on ${joinHosts(answers)} until ${formatLocalTime(until)}: ${why}`,
      'PostgreSQL keeps running; with witnesses, the primary still needs its lease',
      'the pause ends automatically; cfha resume ends it earlier',
    ],
    wait: 'not at all',
  };
}

export function planPairResume(answers: readonly PauseAnswer[]): Plan {
  const paused = listPauseStates(answers).filter(({ isPaused }) => isPaused);
  const unanswered = listUnanswered(answers).map((text) => `the pause of a host that does not answer stays: ${text}`);
  if (paused.length === 0)
    return unanswered.length === 0
      ? { nothing: `there is no pause on ${joinHosts(answers)}` }
      : { refused: unanswered.join('; ') };
  return (
    findRoleChangeAtResume(paused) ?? {
      plan: [
        `takeovers and repairs happen by themselves again on ${joinHosts(paused)}`,
        ...paused.flatMap(describeRepair),
      ],
      wait: 'not at all',
      warnings: unanswered,
    }
  );
}

function findRoleChangeAtResume(paused: readonly PauseState[]): Plan | undefined {
  const find = (wanted: PauseState['reaction']) => paused.find(({ reaction }) => reaction === wanted)?.host;
  const successor = find('takeover');
  const stalled = find('give way');
  if (successor !== undefined)
    return {
      refused: `${successor} finds no primary that serves, so it would take over at the end of the pause`,
      todo: `start the primary, or run cfha failover --to ${successor} with the file of the pair; then resume`,
    };
  if (stalled === undefined) return undefined;
  return {
    refused: `the storage of ${stalled} hangs, so the other site would take over at the end of the pause`,
    todo: `repair the storage, or switch ${stalled} off and fail over; then resume`,
  };
}

function describeRepair({ host, reaction }: PauseState): readonly string[] {
  if (reaction === 'restart') return [`${host} starts its crashed server`];
  return reaction === 'rejoin' ? [`${host} rejoins as a standby, and gives up the changes that only it has`] : [];
}

/** Returns what a pause has not prevented. */
export function listPauseSurprises(before: readonly PauseAnswer[], after: readonly PauseAnswer[]): readonly string[] {
  const wasStandby = (name: string) =>
    listPauseStates(before).some(({ host, server }) => host === name && server === 'standby');
  return listPauseStates(after).flatMap(({ host, server, busyWith }) => [
    ...(server === 'primary' && wasStandby(host) ? [`${host} has taken over before the pause began`] : []),
    ...(busyWith === undefined ? [] : [`${host} is paused, but ${busyWith} continues there`]),
  ]);
}
