// Finds in the logged events how much WAL a promotion has lost. Pure.
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import type { LoggedValues } from '../../meta/logged-values.ts';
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

type Holding = NonNullable<LoggedValues['holds']>;

/** What the former primary has found at its return. `hasCommits`: undefined until that WAL has been saved and read. */
type Comparison = Loss & {
  readonly hasCommits?: boolean;
  readonly wasAlone?: boolean;
  readonly cancelled?: number;
};

/**
 * Returns how much WAL the promotion lost. The best evidence comes from the former primary's rejoin, which compares its
 * WAL with the new primary's. Until that rejoin, the result comes from the message that the new primary logged at its
 * promotion.
 */
export function findLoss(node: string, from: string, circumstances: Circumstances): Loss | undefined {
  const { during, later, untilReturn, protection } = circumstances;
  const compared = findComparison(listMessages(untilReturn, from), from);
  const promoting = listMessages([...during, ...later], node).find(({ code }) => code === 'PROMOTING');
  // A primary that waited for no standby has acknowledged its commits, whatever its successor's records said.
  const holding = compared?.wasAlone === true ? 'unknown' : promoting?.values.holds;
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
  { bytes, says, hasCommits, cancelled = 0 }: Comparison,
  holding: Holding | undefined,
  isProtected: boolean,
): Loss {
  if (bytes === 0 || holding === undefined || holding === 'unknown') return { bytes, says };
  if (cancelled > 0)
    return {
      bytes,
      says: `${says}; up to ${cancelled} reported as a success to clients that had cancelled their wait`,
    };
  if (isProtected && hasCommits === false) return { bytes, says: `no acknowledged commit; ${says}` };
  return { bytes, says: `${says}; not acknowledged to a client, ${proviso}` };
}

/** Returns what the former primary has found by comparing its WAL with the new primary's, and by saving the rest. */
function findComparison(messages: readonly Message[], from: string): Comparison | undefined {
  const bytes = messages.flatMap(({ values }) => values.lostBytes ?? [])[0];
  let says = `${bytes === undefined ? '' : `${bytes} bytes of `}WAL that only ${from} had`;
  if (bytes === 0) says = `none: the new primary has all WAL of ${from}`;
  const preserved = messages.find(({ code }) => code === 'WAL_PRESERVED')?.values;
  if (preserved?.commits === undefined) return bytes === undefined ? undefined : { bytes, says };
  const hasCommits = preserved.commits > 0 || preserved.mayLackCommits === true;
  return { ...preserved, bytes, hasCommits, says: `${says}, ${describeCommits(preserved)}` };
}

function describeCommits({ commits = 0, mayLackCommits = false, file = '' }: LoggedValues): string {
  if (mayLackCommits) return `with ${commits} or more commits (${file})`;
  if (commits === 0) return 'without a commit';
  return `with ${commits} ${commits === 1 ? 'commit' : 'commits'} (${file})`;
}

function listMessages(events: readonly LoggedEvent[], node: string): readonly Message[] {
  return events.flatMap((event) => (event.kind === 'message' && isSameNode(event.node, node) ? [event] : []));
}
