// Decides whether clients can write. The inputs are the primary's node attributes, its last monitor, and a query of PostgreSQL if the
// primary is this node.
import { isSynchronousStatus } from '../../meta/attributes.ts';
import type { ProblemCode } from '../../meta/status-problems.ts';
import type { HealthState } from '../../lib/postgres/server/health-state.ts';
import { parseExitReason } from './exit-reason.ts';
import type { LocalReplication } from './local-server.ts';
import { findPrimaryNode, getAttribute, type NodeView, type View } from '../../lib/pacemaker/cib/region-view.ts';

/**
 * `code`: what prevents clients from writing; undefined if they can write. `todo`: the remedy, if the list of the region's problems does
 * not contain it.
 */
export type Writability = { readonly says: string; readonly todo?: string } & (
  { readonly yes: true; readonly code?: undefined } | { readonly yes: false; readonly code: ProblemCode }
);

/** If a commit has waited this long for a synchronous standby, the status reports the region as not writable. */
const maxCommitWaitSeconds = 5;

export function judgeWritability(view: View, local: LocalReplication | undefined, now: Date): Writability {
  const primary = findPrimaryNode(view);
  if (primary === undefined) return notWritable('PRIMARY_MISSING', 'no: there is no primary');
  if (primary.failing) return notWritable('PRIMARY_FAILED', `no: ${describeFailure(primary)}`);
  if (getAttribute(view, primary, 'status') !== 'PRI')
    return notWritable('PRIMARY_NOT_READY', `not yet: ${primary.name} is being promoted, or does not answer`);
  const waits = describeCommitWait(view, primary, { local, now });
  return waits === undefined
    ? judgeVirtualIpLocation(view, primary)
    : notWritable('COMMITS_WAIT', `reads only, at ${formatClientAddress(view, primary)}: ${waits}`);
}

/**
 * Returns PRIMARY_READ_ONLY if this node's server is a primary with default_transaction_read_only=on; otherwise undefined. The agent's
 * monitor does not detect this state, because the monitor only reads.
 */
export function findReadOnlyPrimary(state: HealthState | undefined): Writability | undefined {
  if (state?.inRecovery !== false || state.mayWrite) return undefined;
  const says = 'reads only: default_transaction_read_only is on';
  return { ...notWritable('PRIMARY_READ_ONLY', says), todo: 'remove that setting on the primary, and reload' };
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

type LocalObservation = { readonly local: LocalReplication | undefined; readonly now: Date };

/** Returns which standby the commits wait for, and for how long; undefined if no wait is known. */
function describeCommitWait(view: View, primary: NodeView, { local, now }: LocalObservation): string | undefined {
  const recorded = primary.attributes[`${view.resource}-waits-for`];
  if (recorded !== undefined) return `commits wait for ${formatRecordedWait(recorded, now)}`;
  if (local?.role === 'primary') return describeMeasuredWait(local);
  const lost = listLostSynchronousStandbys(view);
  return lost.length === 0
    ? undefined
    : `commits wait for ${lost.join(', ')}, which has left the cluster, until the primary records that standby as lost. To measure the wait: cfha status on ${primary.name}`;
}

function describeMeasuredWait({ waiting: here }: Extract<LocalReplication, { role: 'primary' }>): string | undefined {
  if (here === undefined || here.count === 0 || here.seconds < maxCommitWaitSeconds) return undefined;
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
