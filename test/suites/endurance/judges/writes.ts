// What the clients may lose, and how long the writing one may wait. Pure.
import { readField, tellsOfLostSlots, type Answer } from '../../../harness/outages/answer.ts';
import type { Report } from '../../../harness/testbed/client/gaps.ts';
import type { Event, Wait } from '../events/event.ts';

/** The longest waits of the young, idle region, in seconds. */
export type YoungWaits = ReadonlyMap<Wait, number>;

/** A wait of a fraction of a second is mostly noise, hence the addend. */
const allowance = { factor: 5, seconds: 10 };

export function judgeWait({ waitsLike }: Event, { longestOwnGap }: Report, young: YoungWaits): readonly string[] {
  const seconds = waitsLike === undefined ? undefined : young.get(waitsLike);
  if (seconds === undefined || longestOwnGap <= allowance.factor * seconds + allowance.seconds) return [];
  return [`the client has waited ${longestOwnGap.toFixed(1)} s, but ${seconds.toFixed(1)} s in the young region`];
}

/** `before`: the nodes' answers before the event. */
export function judgeLoss({ isFailure }: Event, { missing }: Report, before: readonly Answer[]): readonly string[] {
  const isPromised = before.some((answer) => readField(answer, 'Lost on a failure now').startsWith('nothing'));
  return missing > 0 && (isPromised || isFailure !== true) ? [`${missing} acknowledged rows are lost`] : [];
}

/** `after`: the nodes' answers after the event. Only an unplanned failover may cost a slot, one without a copy. */
export function judgeSlots(event: Event, hasCopy: boolean, after: readonly Answer[]): readonly string[] {
  const isPlanned = event.isFailure !== true && event.isShutdown !== true;
  return after.some(tellsOfLostSlots) && (hasCopy || isPlanned) ? ['the replication slot is lost'] : [];
}
