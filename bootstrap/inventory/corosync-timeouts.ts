// Corosync's timeouts determine how long a node can fail to answer before Pacemaker fences it.
import type { RegionSpec } from '../region-file/schema.ts';

/** Corosync's timeouts in milliseconds. `consensus` is undefined if Corosync's default applies: 1.2 times the token timeout. */
export type CorosyncTimeouts = { readonly token: number; readonly consensus?: number };

/** The keys of the region file that determine Corosync's timeouts. */
type TimeoutKeys = {
  readonly nodes: readonly unknown[];
  readonly cluster: Pick<RegionSpec['cluster'], 'failover' | 'token'>;
};

/** Corosync's default token timeout, in milliseconds. */
export const defaultTokenMs = 3000;

const tokenMsByFailoverMode: Readonly<Record<RegionSpec['cluster']['failover'], number>> = {
  safe: defaultTokenMs,
  normal: defaultTokenMs,
  fast: 1000,
};

/** With two nodes, the consensus timeout as a fraction of the token timeout. */
const consensusFraction = 0.2;
/**
 * The shortest consensus timeout. The service `cfha watcher` skips Pacemaker's priority-fencing-delay if a lost node is powered off
 * already. For that, the service must get the power state from the fence device before Corosync reports the node as lost. Corosync does so
 * when this timeout ends. With a timeout of 200 ms, the service was too late in two of seven tested power losses.
 */
const minConsensusMs = 600;

/**
 * Returns the timeouts of a region. After the token is lost, Corosync waits for the consensus timeout before it forms a cluster without the
 * lost node. corosync.conf(5): "For two node clusters, a consensus larger than the join timeout but less than token is safe." Clusters of
 * more than two nodes need a consensus timeout above the token timeout.
 */
export function listCorosyncTimeouts({ nodes, cluster }: TimeoutKeys): CorosyncTimeouts {
  const token = cluster.token ?? tokenMsByFailoverMode[cluster.failover];
  if (nodes.length > 2 || cluster.failover === 'safe') return { token };
  return { token, consensus: Math.max(Math.round(token * consensusFraction), minConsensusMs) };
}

/**
 * Returns the values of `cluster.failover` and `cluster.token` that correspond to the timeouts in the corosync.conf of a two-node cluster.
 */
export function deriveFailoverKeys({ token, consensus }: Partial<CorosyncTimeouts>): {
  readonly failover: RegionSpec['cluster']['failover'];
  readonly token?: number;
} {
  const failover = consensus === undefined || consensus >= (token ?? defaultTokenMs) ? 'safe' : 'normal';
  return { failover, ...(token === undefined || token === defaultTokenMs ? {} : { token }) };
}
