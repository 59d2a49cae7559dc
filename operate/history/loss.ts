// Finds in the logged events how much WAL a promotion has lost. Pure.
import { reasons } from '../../agent/reasons.ts';
import { sameHistoryPrefix } from '../../agent/rules/rejoin/divergence.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import type { LoggedEvent, Message } from './signs.ts';

/** The WAL that a failover or a switchover has lost. `bytes`: undefined if it is unknown. */
export type Loss = { readonly bytes: number | undefined; readonly says: string };

/**
 * Returns how much WAL the promotion lost. The best evidence comes from the former primary's rejoin, which compares its WAL with the new
 * primary's. Until that rejoin, the result comes from the message that the new primary logged at its promotion.
 */
export function findLoss(
  node: string,
  from: string,
  { during, later }: Readonly<Record<'during' | 'later', readonly LoggedEvent[]>>,
): Loss | undefined {
  const [compared] = listMessages(later, from).flatMap((message) => parseLossFromRejoinMessage(message, from) ?? []);
  const promoting = listMessages([...during, ...later], node).find(({ code }) => code === 'PROMOTING');
  const promised = parseLossFromPromotionMessage(promoting?.text, from);
  if (compared === undefined) return promised;
  return compared.bytes !== 0 && promised?.bytes === 0
    ? { ...compared, says: `no acknowledged commit; ${compared.says}` }
    : compared;
}

function listMessages(events: readonly LoggedEvent[], node: string): readonly Message[] {
  return events.flatMap((event) => (event.kind === 'message' && isSameNode(event.node, node) ? [event] : []));
}

/**
 * The agent logs UNLOCKED when it removes a former primary's PGSQL.lock. If that message starts with this text, the new primary has all WAL
 * of that node. The agent also removes PGSQL.lock while there is no primary. In that case the agent has compared no WAL, and its UNLOCKED
 * message starts with another text.
 */
const losslessUnlockPrefix = reasons.UNLOCKED({ evidence: sameHistoryPrefix });

/** Returns the loss that the former primary found by comparing its WAL with the new primary's; undefined for any other message. */
function parseLossFromRejoinMessage({ code, text }: Message, from: string): Loss | undefined {
  if (code === 'UNLOCKED' && text.startsWith(losslessUnlockPrefix))
    return { bytes: 0, says: `none: the new primary has all WAL of ${from}` };
  if (code !== 'REWINDING' && code !== 'DIVERGED') return undefined;
  const [, bytes] = /\b(\d+) bytes of WAL exist only/.exec(text) ?? [];
  return bytes === undefined
    ? undefined
    : { bytes: Number(bytes), says: `${bytes} bytes of WAL that only ${from} had` };
}

/** Returns the loss according to `text`, the message of the new primary at its promotion; undefined without that message. */
function parseLossFromPromotionMessage(text: string | undefined, from: string): Loss | undefined {
  if (text === undefined) return undefined;
  return /with every commit that was acknowledged|with everything that its primary wrote/.test(text)
    ? { bytes: 0, says: 'none: the new primary had every acknowledged commit' }
    : { bytes: undefined, says: `unknown until ${from} has been compared with the new primary` };
}
