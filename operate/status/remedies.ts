// Finds why a node does not run PostgreSQL or cannot be promoted, and the remedy.
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { parseScore, parseRole, parseDurationSeconds, isTrue } from '../../lib/pacemaker/cib/values.ts';
import { describeDivergedWal } from './refused-start.ts';
import { parseExitReason, type ExitReason } from './exit-reason.ts';
import { readPromotionObstacle } from './standby-obstacle.ts';
import { listRejoins, formatRejoinProgress } from './rejoin-progress.ts';
import { isRecordedEligible } from './promotion-loss.ts';
import {
  findPrimaryNode,
  isStreaming,
  getAttribute,
  type FailoverObjection,
  type NodeView,
  type View,
} from '../../lib/pacemaker/cib/region-view.ts';
import type { Problem } from '../../meta/status-problems.ts';

/** Returns why a failover to the node would fail; empty if the failover would succeed. */
export function findNodeProblems(view: View, node: NodeView, now: Date): readonly Problem[] {
  return diagnoseNode(view, node, now).map((problem) => ({ ...problem, node: node.name }));
}

function diagnoseNode(view: View, node: NodeView, now: Date): readonly Problem[] {
  const { name } = node;
  if (!node.online)
    return [
      {
        code: 'NODE_OFFLINE',
        says: `no: ${name} is not in the cluster`,
        todo: `power the node on if it is off, then: pcs cluster start ${name}`,
      },
    ];
  if (node.standby)
    return [{ code: 'NODE_IN_STANDBY', says: `no: ${name} is in standby`, todo: `cfha unstandby ${name}` }];
  const rejoin = listRejoins({ ...view, nodes: [node] }, now)[0];
  if (rejoin !== undefined)
    return [
      {
        code: 'NODE_REJOINING',
        says: `not yet: ${name} is rejoining: ${formatRejoinProgress(rejoin)}`,
        todo: 'wait: no action is needed',
      },
    ];
  if (node.role === undefined) return [diagnoseStoppedServer(view, node, now)];
  return findServerProblem(view, node);
}

function findServerProblem(view: View, node: NodeView): readonly Problem[] {
  const obstacle = readPromotionObstacle(view, node);
  if (obstacle !== undefined) return [{ code: 'STANDBY_HINDERED', ...obstacle }];
  return node.role === 'Unpromoted' && findPrimaryNode(view) !== undefined && !isStreaming(view, node)
    ? [diagnoseDisconnectedStandby(view, node)]
    : [];
}

function diagnoseDisconnectedStandby(view: View, node: NodeView): Problem {
  const { name } = node;
  const code = 'STANDBY_DISCONNECTED';
  const slot = getAttribute(view, node, 'slot');
  if (slot === 'lost')
    return {
      code,
      says: `no: ${name} cannot stream: it was absent for longer than its slot retains WAL (max_slot_wal_keep_size)`,
      todo: `clone it: cfha rejoin ${name} --clone; or provide the WAL from an archive`,
    };
  return slot === 'missing'
    ? {
        code,
        says: `no: ${name} does not stream: the primary had no replication slot for it`,
        todo: `wait for the next monitor of the primary, which creates the slot. If it does not, max_replication_slots may be used up: see the log on the primary's node`,
      }
    : { code, says: `no: ${name} does not stream from the primary`, todo: `cfha explain, on ${name}` };
}

/** Codes with which the agent refuses to start a former primary: its data might have WAL that the new primary lacks. */
const lockedStartCodes: readonly (string | undefined)[] = ['LOCKED', 'DIVERGED', 'FOREIGN_DATA'];

function diagnoseStoppedServer(view: View, node: NodeView, now: Date): Problem {
  const { name, pendingOperation: what } = node;
  if (what !== undefined)
    return {
      code: 'CHANGE_UNDER_WAY',
      says: `not yet: PostgreSQL is being ${formatParticiple(what)} on ${name}`,
      todo: 'wait: no action is needed',
    };
  const reason = node.reason === undefined ? undefined : parseExitReason(node.reason);
  const locked = describeStartRefusal(view, node, reason);
  if (locked !== undefined)
    return {
      code: 'FORMER_PRIMARY_LOCKED',
      says: `no: ${name} was the primary and waits for an administrator: ${locked}`,
      todo: `cfha unlock ${name}; see "A former primary does not start" in docs/operations.md`,
    };
  return node.failures > 0 ? diagnoseFailedServer(view, node, { reason, now }) : diagnoseStopWithoutFailure(view, node);
}

/**
 * Returns why the agent refused to start a former primary; undefined if it did not. The agent also records its reason in the node attribute
 * `evidence`. Pacemaker truncates long exit reasons, which can remove the code. So the attribute decides if the exit reason has none of
 * `lockedStartCodes`.
 */
function describeStartRefusal(view: View, node: NodeView, reason: ExitReason | undefined): string | undefined {
  const evidence = node.failures > 0 ? describeDivergence(view, node) : undefined;
  return lockedStartCodes.includes(reason?.code) ? reason?.words : evidence && (reason?.words ?? evidence);
}

function describeDivergence(view: View, node: NodeView): string | undefined {
  return describeDivergedWal(view, node)[0] ?? getAttribute(view, node, 'evidence');
}

/** Turns the name of a Pacemaker operation into `started`, `stopped`, `promoted` or `demoted`. */
function formatParticiple(operation: string): string {
  return operation === 'start' ? 'started' : operation === 'stop' ? 'stopped' : `${operation}d`;
}

type RecordedFailure = { readonly reason: ExitReason | undefined; readonly now: Date };

function diagnoseFailedServer(view: View, node: NodeView, { reason, now }: RecordedFailure): Problem {
  const { name } = node;
  const says = `no: PostgreSQL failed on ${name}: ${reason?.words ?? 'no reason is recorded'}`;
  return {
    code: 'SERVER_FAILED',
    says: `${says}${describeNextStart(view, node, now)}`,
    todo: findFailureRemedy(view, node, reason),
  };
}

/** Describes when Pacemaker will start PostgreSQL on the node again; empty if the node has fewer failures than migration-threshold. */
function describeNextStart(view: View, node: NodeView, now: Date): string {
  const threshold = parseScore(view.meta['migration-threshold']) ?? Infinity;
  if (node.failures < threshold) return '';
  const seconds = parseDurationSeconds(view.meta['failure-timeout']) ?? 0;
  if (seconds === 0 || node.failedAt === undefined)
    return '; Pacemaker does not start it there until you run cfha cleanup';
  const left = Math.round(node.failedAt + seconds - now.getTime() / 1000);
  return left > 0
    ? `; Pacemaker tries again in about ${left} s (failure-timeout)`
    : '; Pacemaker tries again at its next check (failure-timeout has expired)';
}

/**
 * The codes with which the agent refuses a promotion. Pacemaker counts such a refusal as a failure, but nothing on the node needs repair.
 */
const refusedPromotionCodes: readonly (string | undefined)[] = [
  'OUT_OF_DATE',
  'BEHIND_TIMELINE',
  'HANDOVER_INCOMPLETE',
  'TOO_FAR_BEHIND',
  'VOTERS_MISSING',
  'UNPROVEN',
];

/** Codes of failures after which the agent rejoins the node automatically. */
const automaticRejoinCodes: readonly (string | undefined)[] = ['ROGUE_PRIMARY', 'COMPARE_FIRST'];

function findRemedyByReasonCode(name: string, { code, words }: ExitReason): string | undefined {
  if (code === 'COPY_FAILS') return `repair the cause on the primary: ${words}; then cfha rejoin ${name} --clone`;
  return automaticRejoinCodes.includes(code)
    ? `wait: ${name} rejoins automatically (cfha explain ${code ?? ''})`
    : undefined;
}

function findFailureRemedy(view: View, { name }: NodeView, reason: ExitReason | undefined): string {
  const known = reason === undefined ? undefined : findRemedyByReasonCode(name, reason);
  if (known !== undefined) return known;
  return refusedPromotionCodes.includes(reason?.code)
    ? findRefusedPromotionRemedy(view, name)
    : `${describeRepair(name, reason)}; then cfha cleanup ${name}`;
}

function findRefusedPromotionRemedy(view: View, name: string): string {
  const primary = findPrimaryNode(view);
  if (primary !== undefined) return `cfha cleanup ${name}: it starts as a standby of ${primary.name}`;
  return findRemedyWithoutPrimary(view) ?? `cfha cleanup ${name}: it starts as a standby`;
}

function describeRepair(name: string, reason: ExitReason | undefined): string {
  if (reason === undefined || reason.words === '')
    return `find the cause: cfha explain on ${name}, and pacemaker.log there`;
  return `repair on ${name}: ${reason.words}${reason.code === undefined ? '' : ` (cfha explain ${reason.code})`}`;
}

/** Returns why PostgreSQL does not run on a node without a recorded failure, such as a disabled resource or a location constraint. */
function diagnoseStopWithoutFailure(view: View, { name }: NodeView): Problem {
  const code = 'SERVER_STOPPED';
  const says = `no: PostgreSQL does not run on ${name}`;
  const ban = view.bans.find(({ node, bans }) => bans && isSameNode(node ?? '', name));
  if (parseRole(view.meta['target-role']) === 'Stopped')
    return { code, says: `${says}: the resource is disabled`, todo: `pcs resource enable ${view.clone}` };
  if (!isTrue(view.meta['is-managed'], true))
    return { code, says: `${says}: Pacemaker does not manage the resource`, todo: `pcs resource manage ${view.clone}` };
  return ban === undefined
    ? { code, says, todo: `cfha explain on ${name} shows what would happen at a start` }
    : { code, says: `${says}: the constraint ${ban.id} bans it`, todo: findBanRemedy(view, ban.id, name) };
}

/** Returns how to remove a constraint that bans a node. A constraint that `cfha` has created expires by itself. */
function findBanRemedy(view: View, id: string, node: string): string {
  if (id.startsWith('cfha-')) return 'wait: cfha removes the constraint, or it expires after ten minutes';
  return id.startsWith('cli-')
    ? `pcs resource clear ${view.clone} ${node}`
    : `pcs constraint delete ${id}, if it is not needed`;
}

/** Returns what to do while there is no primary; undefined if no standby runs and no operation is pending. */
export function findRemedyWithoutPrimary(view: View): string | undefined {
  const standbys = view.nodes.filter(({ online, role }) => online && role === 'Unpromoted');
  const awaited = view.nodes.filter((node) => node.online && node.pendingOperation !== undefined);
  if (awaited.length > 0)
    return `wait: ${awaited.map(({ name, pendingOperation: what }) => `${what ?? ''} on ${name}`).join(', ')} is under way`;
  if (standbys.length === 0) return undefined;
  const ofPair = findStandbySiteObjection(view);
  if (ofPair !== undefined) return `${ofPair.says}: ${ofPair.todo}`;
  const out = standbys.filter((node) => !isRecordedEligible(view, node));
  if (out.length < standbys.length)
    return `wait: an election may take several monitor intervals. To watch it: cfha explain on ${formatNames(standbys.filter((node) => !out.includes(node)))}`;
  const choices = out.map(({ name }) => `cfha failover --to ${name}`).join(' or ');
  return `no standby is promoted automatically, because their data may be out of date (${out.map((node) => `${node.name}: ${getAttribute(view, node, 'dataStatus') ?? ''}`).join(', ')}). Choose a node: ${choices} shows what would be lost, and changes nothing without --accept-loss`;
}

/**
 * Returns why this region must have no primary; undefined if Pacemaker may promote a node. Two regions can be the two sites of a pair, in
 * which one replicates from the other. Only the region that holds the Pacemaker ticket, the permission to promote a node, may then have a
 * primary.
 */
export function findStandbySiteObjection({ siteRole }: View): FailoverObjection | undefined {
  if (siteRole === undefined || siteRole === 'leading') return undefined;
  const state =
    siteRole === 'following'
      ? 'follows the other site of its pair as a standby'
      : 'waits for the Pacemaker ticket that makes it the primary site';
  return { says: `this region ${state}, so Pacemaker promotes no node`, todo: 'cfha sites status' };
}

function formatNames(nodes: readonly NodeView[]): string {
  return nodes.map(({ name }) => name).join(', ');
}
