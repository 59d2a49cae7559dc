// Decides whether clients can write. Only a test commit makes the answer yes. The CIB and the storage guards add the cause of a no.
import { getOwn } from '../../lib/own-property.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { isStoppedByCommand, stoppedRegion } from '../../lib/pacemaker/stop-record.ts';
import { isSynchronousStatus } from '../../meta/attributes.ts';
import type { Problem, ProblemCode } from '../../meta/status-problems.ts';
import { describeReadOnly, findCommitProblem, maxCommitWaitSeconds } from './commit.ts';
import { doubtCommitOnDisk } from './servers/disks.ts';
import { doubtClientAccess } from './servers/client-rules.ts';
import { findPrimaryStall } from './cluster/storage.ts';
import type { FactsOutsideCib } from '../facts/facts.ts';
import { awaitsFencing } from './fencing/failed-fencing.ts';
import { describeLostPrimary } from './cluster/pause-end.ts';
import { parseExitReason } from '../facts/exit-reason.ts';
import {
  findNode,
  findPrimaryNode,
  getAttribute,
  getNodeName,
  type NodeView,
  type View,
} from '../../lib/pacemaker/cib/region-view.ts';
import { describeRecovery } from './nodes/recovery.ts';
import type { HealthState } from '../../lib/postgres/server/health-state.ts';
import { isPrimaryCutOff } from './servers/reach.ts';

/**
 * `code`: what prevents clients from writing; undefined if they can write. `todo`: the remedy, if the list of the region's problems does
 * not contain it.
 */
type Writability = { readonly says: string; readonly todo?: string } & (
  { readonly yes: true; readonly code?: undefined } | { readonly yes: false; readonly code: ProblemCode }
);

export function judgeRegionWritability(view: View, facts: FactsOutsideCib): Writability {
  const { commit, storage: reports = {} } = facts;
  const stall = findPrimaryStall({ view, reports });
  if (stall !== undefined) return toWritability(stall);
  const known = findServerFault(view, facts) ?? judgeClusterState(view, facts);
  if (!known.yes || commit === undefined) return known;
  const tested = addCommit(known, commit, getNodeName(findPrimaryNode(view)));
  return tested.yes ? (doubtCommit(view, facts) ?? tested) : tested;
}

function doubtCommit(view: View, facts: FactsOutsideCib): Writability | undefined {
  const doubt = doubtCommitOnDisk(findPrimaryNode(view), facts) ?? doubtClientAccess(view, facts);
  return doubt === undefined ? doubtLocalCommit(view, facts) : toWritability(doubt);
}

/** On the primary the test commit uses the socket, so it says nothing about the clients' way to the server. */
function doubtLocalCommit(view: View, { local, silent = {}, measurements }: FactsOutsideCib): Writability | undefined {
  const primary = getNodeName(findPrimaryNode(view));
  const because = isPrimaryCutOff(view, measurements) ? 'no standby reaches its port' : getOwn(silent, primary);
  if (local?.inRecovery !== false || because === undefined) return undefined;
  return toWritability({
    code: 'WRITE_UNTESTED',
    says: `unknown: ${primary} commits, but clients may not reach it (${because})`,
    todo: adviseOnNetwork(view),
  });
}

function adviseOnNetwork({ nodes }: View): string {
  return `check the network and the firewalls between ${nodes.map(({ name }) => name).join(', ')} and the clients`;
}

/** Returns the remedy for commits that wait although no problem of a standby is known. The agent then handles that standby as lost. */
export function listLastResorts(view: View, { code, says }: Writability, facts: FactsOutsideCib): readonly Problem[] {
  if (code !== 'COMMITS_WAIT') return [];
  if (isPrimaryCutOff(view, facts.measurements)) return [{ code, says, todo: adviseOnNetwork(view) }];
  const silent = "pg_stat_replication where sync_state <> 'async' and flush_lsn < pg_current_wal_flush_lsn()";
  const todo = `select pg_terminate_backend(pid) from ${silent}, on ${getNodeName(findPrimaryNode(view))}`;
  return says.includes('SyncRep') && view.nodes.every((node) => !awaitsFencing(node)) ? [{ code, says, todo }] : [];
}

function addCommit(known: Writability, commit: NonNullable<FactsOutsideCib['commit']>, primary: string): Writability {
  const problem = findCommitProblem(commit, primary);
  if (problem !== undefined) return toWritability(problem);
  const readOnly = commit.outcome === 'committed' ? commit.readOnly.join(', ') : '';
  return readOnly === ''
    ? known
    : { ...known, says: `${known.says}, except in ${readOnly} (default_transaction_read_only)` };
}

function toWritability({ code, says, todo }: Problem): Writability {
  return { ...notWritable(code, says), ...(todo !== '' && { todo }) };
}

function findServerFault(view: View, facts: FactsOutsideCib): Writability | undefined {
  const { servers, local } = facts;
  const lost = servers && describeLostPrimary(view, servers);
  if (lost !== undefined) return notWritable('PRIMARY_FAILED', lost);
  const primary = getNodeName(findPrimaryNode(view));
  const isReadOnly = local?.inRecovery === false && !local.mayWrite;
  return isReadOnly ? toWritability(describeReadOnly([], primary)) : judgeSilence(primary, facts);
}

/** Another node cannot tell a primary that is down from a network that fails only between the two. */
function judgeSilence(primary: string, { silent = {}, commit, node = '' }: FactsOutsideCib): Writability | undefined {
  const because = getOwn(silent, primary);
  if (because === undefined || commit?.outcome === 'committed') return undefined;
  const answer = isSameNode(node, primary) ? 'no' : 'unknown';
  return notWritable('SERVER_SILENT', `${answer}: the server on ${primary} does not answer (${because})`);
}

function judgeClusterState(view: View, { local, now, node }: FactsOutsideCib): Writability {
  const primary = findPrimaryNode(view);
  if (primary === undefined) return judgeMissingPrimary(view, node);
  if (primary.failing) return notWritable('PRIMARY_FAILED', `no: ${describeFailure(primary)}`);
  const recovery = describeRecovery(view, primary, now);
  if (recovery !== undefined) return notWritable('PRIMARY_NOT_READY', `not yet: ${recovery.says}`);
  if (getAttribute(view, primary, 'status') !== 'PRI')
    return notWritable('PRIMARY_NOT_READY', `not yet: ${primary.name} is being promoted, or does not answer`);
  const waits = describeCommitWait(view, primary, { local, now });
  return waits === undefined
    ? judgeVirtualIpLocation(view, primary)
    : notWritable('COMMITS_WAIT', `reads only, at ${formatClientAddress(view, primary)}: ${waits}`);
}

function formatClientAddress({ vip }: View, { name }: NodeView): string {
  return vip === undefined ? name : `${vip.address} (${name})`;
}

function judgeVirtualIpLocation(view: View, primary: NodeView): Writability {
  const { vip } = view;
  if (vip === undefined || vip.on === primary.name)
    return { yes: true, says: `yes, at ${formatClientAddress(view, primary)}` };
  return notWritable(
    'VIP_ELSEWHERE',
    `not at ${vip.address}: the virtual IP is on ${vip.on ?? 'no node'}, the primary on ${primary.name}`,
  );
}

function notWritable(code: ProblemCode, says: string): Writability {
  return { yes: false, code, says };
}

function describeFailure({ name, reason, pendingOperation: underWay }: NodeView): string {
  const words = reason === undefined ? '' : `: ${parseExitReason(reason).words}`;
  const then = underWay === undefined ? '' : `; Pacemaker waits for the ${underWay} operation`;
  return `the primary on ${name} has failed${words}${then}`;
}

type LocalObservation = { readonly local: HealthState | undefined; readonly now: Date };

/** Returns which standby the commits wait for, and for how long; undefined if no wait is known. */
function describeCommitWait(view: View, primary: NodeView, { local, now }: LocalObservation): string | undefined {
  const recorded = primary.attributes[`${view.resource}-waits-for`];
  if (recorded !== undefined) return `commits wait for ${formatRecordedWait(recorded, now)}`;
  if (local?.inRecovery === false) return describeMeasuredWait(local);
  const lost = listLostSynchronousStandbys(view);
  return lost.length === 0
    ? undefined
    : `commits wait for ${lost.join(', ')}, which has left the cluster, until the primary records that standby as lost. To measure the wait: cfha status on ${primary.name}`;
}

function describeMeasuredWait({ waiting: here }: HealthState): string | undefined {
  if (here.count === 0 || here.seconds < maxCommitWaitSeconds) return undefined;
  const commits = here.count === 1 ? '1 commit waits' : `${here.count} commits wait`;
  return `${commits} for a synchronous standby (SyncRep), the longest for ${Math.round(here.seconds)} s`;
}

/** Returns the synchronous standbys that have left the cluster, if too few remain to acknowledge a commit. */
function listLostSynchronousStandbys(view: View): readonly string[] {
  if (view.parameters['rep_mode'] !== 'sync') return [];
  const synchronous = view.nodes.filter((node) => isSynchronousStatus(getAttribute(view, node, 'dataStatus')));
  const lost = synchronous.filter(({ online }) => !online);
  const quorumSize = Number(view.parameters['synchronous_standbys'] ?? '0') || 0;
  const needed = quorumSize === 0 ? synchronous.length : Math.min(quorumSize, synchronous.length);
  return synchronous.length - lost.length < needed ? lost.map(({ name }) => name) : [];
}

/**
 * Formats the primary's node attribute that names the standby for which commits wait: `NODE since SECONDS: why`. SECONDS counts from 1970.
 * Other text is returned unchanged.
 */
function formatRecordedWait(value: string, now: Date): string {
  const [, node, since, why] = /^(\S+) since (\d{9,11}): (.*)$/.exec(value) ?? [];
  if (node === undefined) return value;
  return `${node}, for ${Math.max(0, Math.round(now.getTime() / 1000 - Number(since)))} s: ${why ?? ''}`;
}

function judgeMissingPrimary(view: View, own: string | undefined): Writability {
  return isStoppedByCommand(view)
    ? { ...notWritable('PRIMARY_MISSING', `no: ${stoppedRegion.says}`), todo: stoppedRegion.todo }
    : notWritable('PRIMARY_MISSING', describeMissingPrimary(view, own));
}

/** A node that has just booted has old records, so any node that is not fenced may be the primary. */
function describeMissingPrimary(view: View, own = ''): string {
  if (!view.quorate) return 'unknown: this node has no quorum, and sees no primary';
  if (findNode(view, own)?.online === false)
    return 'unknown: this node has not joined the cluster, and sees no primary';
  const unfenced = view.nodes.find(awaitsFencing);
  return unfenced === undefined
    ? 'no: there is no primary'
    : `unknown: there is no primary in the cluster, but ${unfenced.name} is not fenced and may still serve clients`;
}
