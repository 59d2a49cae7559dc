// Decides whether a standby streams from the other site. A WAL receiver is no proof: that of a diverged standby stays
// connected, and receives nothing. Another one starts every few seconds if the primary has removed the WAL that the
// standby needs.
import type { ServerStatus, StandbySender } from '../../lib/postgres/server/queries.ts';
import { isSendingWal } from '../../lib/postgres/server/senders.ts';
import { answersAsPrimary, type Facts, type OtherServer, type ReceiverMessage } from './facts.ts';

/** Whether the other site's primary is on a timeline that this standby has not reached. */
export function isOnFormerTimeline({ other, timeline }: Pick<Facts, 'other' | 'timeline'>): boolean {
  return answersAsPrimary(other) && other.timeline > (timeline ?? Infinity);
}

export type ReceiverState = Pick<ServerStatus, 'walReceiver' | 'timeline'> & {
  readonly end: bigint | undefined;
  readonly message: ReceiverMessage | undefined;
};

/** The default of wal_receiver_timeout. An idle primary sends a message after half of that time. */
const maxMessageAgeMs = 60_000;

/**
 * Whether an instance streams from the other site: its receiver gets messages on the primary's timeline, or there is no
 * WAL to get.
 */
export function isStreamingFrom(own: ReceiverState | undefined, other: OtherServer): boolean {
  if (own?.walReceiver !== true || isOnFormerTimeline({ other, timeline: own.timeline })) return false;
  const { end = -1n, message } = own;
  return isMessageWithin(message, maxMessageAgeMs) || (answersAsPrimary(other) && end === other.position);
}

const isMessageWithin = (message: ReceiverMessage | undefined, ms: number): boolean =>
  message !== undefined && message.ageMs < ms;

/**
 * A message of the stream is a sign of life, if it has arrived after the first of the failed checks. `failures`: their
 * number so far.
 */
export function addSignOfStream(
  other: OtherServer,
  message: ReceiverMessage | undefined,
  { interval, failures }: { readonly interval: number; readonly failures: number },
): OtherServer {
  const isFlowing = isMessageWithin(message, Math.max(900, failures * interval * 900));
  return !other.answers && isFlowing ? { ...other, isAlive: true } : other;
}

/**
 * Returns the LSN up to which a standby with one of these names has flushed this primary's WAL; undefined if no such
 * standby receives WAL. The sender of a diverged standby has a flush position too, but idles in the state `startup`.
 */
export function findFlushedLsn(senders: readonly StandbySender[], names: readonly string[]): bigint | undefined {
  return senders.find((sender) => names.includes(sender.applicationName) && isSendingWal(sender))?.flushed;
}
