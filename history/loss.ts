// Finds in the logged events how much WAL a promotion has lost. Pure.
import { reasons } from '../agent/reasons.ts';
import { sameHistoryPrefix } from '../agent/rules/rejoin/divergence.ts';
import { isSameNode } from '../lib/pacemaker/node-name.ts';
import type { LoggedEvent, Message } from './signs.ts';

/** The WAL that a failover or a switchover has lost. `bytes`: undefined if it is unknown. */
export type Loss = { readonly bytes: number | undefined; readonly says: string };

type Protection = Extract<LoggedEvent, { readonly kind: 'commits protected' | 'commits unprotected' }>;

/** The watchers log a changed setting within about this time. */
const measurementDelayMs = 60_000;

/** Returns the weakest settings that were measured around the loss of the primary; undefined if none are logged. */
export function findProtection(
  events: readonly LoggedEvent[],
  beganMs: number,
  promotedMs: number,
): Protection | undefined {
  const measured = events
    .filter((event) => event.kind === 'commits protected' || event.kind === 'commits unprotected')
    .filter(({ atMs }) => atMs <= promotedMs + measurementDelayMs);
  const inForce = measured.findLast(({ atMs }) => atMs <= beganMs);
  const since = measured.filter((event) => event === inForce || event.atMs > beganMs);
  return since.find(({ kind }) => kind === 'commits unprotected') ?? inForce;
}

type Circumstances = Readonly<Record<'during' | 'later' | 'untilReturn', readonly LoggedEvent[]>> & {
  readonly isPlanned: boolean;
  readonly protection: Protection | undefined;
};

/**
 * What the new primary had at its promotion: all WAL after a clean shutdown, the synchronous commits, or an unknown
 * part.
 */
type Holding = 'all' | 'synchronous' | 'unknown';

/** What the former primary has found at its return. `hasCommits`: undefined until that WAL has been saved and read. */
type Comparison = Loss & {
  readonly hasCommits?: boolean;
  readonly wasAlone?: boolean;
  readonly cancelled?: string | undefined;
};

/**
 * Returns how much WAL the promotion lost. The best evidence comes from the former primary's rejoin, which compares its
 * WAL with the new primary's. Until that rejoin, the result comes from the message that the new primary logged at its
 * promotion.
 */
export function findLoss(node: string, from: string, circumstances: Circumstances): Loss | undefined {
  const { during, later, untilReturn, protection } = circumstances;
  const compared = findComparison(listMessages(untilReturn, from), from);
  // A primary that waited for no standby has acknowledged its commits, whatever its successor's records said.
  const holding = compared?.wasAlone === true ? 'unknown' : findHolding(listMessages([...during, ...later], node));
  if (protection?.kind === 'commits unprotected' && !isCleanHandover(holding, compared, circumstances))
    return describeUnprotectedLoss(protection.because, compared);
  const isProtected = holding === 'all' || protection !== undefined;
  return compared === undefined
    ? describeExpectedLoss(holding, from, isProtected)
    : describeComparedLoss(compared, holding, isProtected);
}

const isCleanHandover = (
  holding: Holding | undefined,
  compared: Comparison | undefined,
  { isPlanned }: Circumstances,
): boolean =>
  holding === 'all' || (isPlanned && (compared === undefined ? holding === undefined : compared.bytes === 0));

/** With synchronous_commit = off, the last acknowledged commits are on no disk, so no comparison finds them. */
function describeUnprotectedLoss(because: string, compared: Comparison | undefined): Loss {
  const warning = `acknowledged commits may be lost, because ${because}`;
  return compared === undefined || compared.bytes === 0
    ? { bytes: undefined, says: `unknown: ${warning}` }
    : { bytes: compared.bytes, says: `${warning}; ${compared.says}` };
}

const proviso = 'unless synchronous_commit was off or local';

function describeExpectedLoss(holding: Holding | undefined, from: string, isProtected: boolean): Loss | undefined {
  if (holding === undefined) return undefined;
  if (holding === 'unknown')
    return { bytes: undefined, says: `unknown until ${from} has been compared with the new primary` };
  return { bytes: 0, says: isProtected ? 'none: the new primary had every acknowledged commit' : `none, ${proviso}` };
}

/** No watcher sees what a session sets for itself, so a commit in the saved WAL may always have been acknowledged. */
function describeComparedLoss(
  { bytes, says, hasCommits, cancelled }: Comparison,
  holding: Holding | undefined,
  isProtected: boolean,
): Loss {
  if (bytes === 0 || holding === undefined || holding === 'unknown') return { bytes, says };
  if (cancelled !== undefined)
    return {
      bytes,
      says: `${says}; up to ${cancelled} reported as a success to clients that had cancelled their wait`,
    };
  return {
    bytes,
    says:
      isProtected && hasCommits === false
        ? `no acknowledged commit; ${says}`
        : `${says}; not acknowledged to a client, ${proviso}`,
  };
}

function findComparison(messages: readonly Message[], from: string): Comparison | undefined {
  const [compared] = messages.flatMap((message) => parseLossFromRejoinMessage(message, from) ?? []);
  const [preserved] = messages.filter(({ code }) => code === 'WAL_PRESERVED');
  const found = preserved && /: (\d+(?: or more)?), listed in (.*)$/.exec(preserved.text);
  if (!found) return compared;
  const { bytes, says } = compared ?? { bytes: undefined, says: `WAL that only ${from} had` };
  const wasAlone = preserved.text.includes('waited for no standby');
  const cancelled = /up to (\d+) of them cancelled/.exec(preserved.text)?.[1];
  return { bytes, says: `${says}, ${describeCommits(found)}`, hasCommits: found[1] !== '0', wasAlone, cancelled };
}

const describeCommits = ([, count = '', file = '']: readonly string[]): string =>
  count === '0' ? 'without a commit' : `with ${count} ${count === '1' ? 'commit' : 'commits'} (${file})`;

function listMessages(events: readonly LoggedEvent[], node: string): readonly Message[] {
  return events.flatMap((event) => (event.kind === 'message' && isSameNode(event.node, node) ? [event] : []));
}

/**
 * The agent logs UNLOCKED when it removes a former primary's PGSQL.lock. If that message starts with this text, the new
 * primary has all WAL of that node. The agent also removes PGSQL.lock while there is no primary. In that case the agent
 * has compared no WAL, and its UNLOCKED message starts with another text.
 */
const losslessUnlockPrefix = reasons.UNLOCKED({ evidence: sameHistoryPrefix });

/**
 * Returns the loss that the former primary found by comparing its WAL with the new primary's; undefined for any other
 * message.
 */
function parseLossFromRejoinMessage({ code, text }: Message, from: string): Loss | undefined {
  if (code === 'UNLOCKED' && text.startsWith(losslessUnlockPrefix))
    return { bytes: 0, says: `none: the new primary has all WAL of ${from}` };
  if (!['REWINDING', 'DIVERGED', 'CLONING'].includes(code)) return undefined;
  const [, bytes] = /\b(\d+) bytes of WAL exist only/.exec(text) ?? [];
  return bytes === undefined
    ? undefined
    : { bytes: Number(bytes), says: `${bytes} bytes of WAL that only ${from} had` };
}

/** Returns undefined without the message of the new primary at its promotion. */
function findHolding(messages: readonly Message[]): Holding | undefined {
  const text = messages.find(({ code }) => code === 'PROMOTING')?.text;
  if (text === undefined) return undefined;
  if (text.includes('with everything that its primary wrote')) return 'all';
  return text.includes('with every commit that was acknowledged') ? 'synchronous' : 'unknown';
}
