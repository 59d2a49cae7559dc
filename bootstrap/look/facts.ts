// The facts that bootstrap collects about each node: files, units, data directory, PostgreSQL, cluster.
import { findValueForNode } from '../../lib/pacemaker/node-name.ts';
import { attributes, type AttributeKey } from '../../meta/attributes.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { parseArchiveIdentity, type ArchiveIdentity } from '../backup/archive/facts.ts';
import { parseClusterFacts, type ClusterFacts } from '../cluster/cib/facts.ts';
import { parseServerFacts, type RunningServerFacts } from '../server/facts.ts';
import type { FollowerFacts } from '../source/follower/state.ts';
import { isLoopback } from '../../lib/host/network/address.ts';
import { getOwn } from '../../lib/own-property.ts';
import type { ClusterNode } from '../../lib/pacemaker/cib/state.ts';
import { parseCorosyncConf, type CorosyncConf } from '../../lib/pacemaker/corosync/conf.ts';
import {
  emptyConfiguration,
  type Configuration,
  type ConfiguredResource,
} from '../../lib/pacemaker/cib/configuration.ts';
import { parseRepositoryState, type RepositoryState } from '../backup/repository/state.ts';
import type { WalVolumeFact } from '../storage/wal-volume/volume-facts.ts';
import type { LookAnswer, NodeAnswer } from './call.ts';
import type { PostgresAnswer } from './service-user.ts';

export type CorosyncFacts = CorosyncConf;

/**
 * The current state of one host. A fact is declared in the schema of the look's answer (call.ts). Only those that are
 * parsed from the text of another program are declared here.
 */
export type HostFacts = Readonly<
  Omit<LookAnswer, 'known' | 'cib' | 'node' | 'postgres'> &
    Omit<NodeAnswer, 'corosync' | 'walVolume'> &
    Omit<PostgresAnswer, 'server' | 'walVolume' | 'archive' | 'repository' | 'site'> &
    RunningServerFacts & {
      corosync: CorosyncFacts | undefined;
      /** Undefined if Pacemaker does not run, or does not answer because it is starting or stopping. */
      cluster: ClusterFacts | undefined;
      /** Undefined without `postgres.wal`. */
      walVolume?: ReadonlySet<WalVolumeFact> | undefined;
      /** Undefined if the service user cannot read the identity of the WAL archive. */
      archive?: ArchiveIdentity | undefined;
      /** Whether that archive has a backup of `cfha backup`. */
      hasBackup?: boolean;
      /** What the node sees of `backup.repository`; undefined before pgBackRest is configured. */
      repository?: RepositoryState | undefined;
    }
>;

const ofWitness: NodeAnswer = { names: {}, addresses: [], authenticated: [], firewall: false };

/** `resource`: the id of PostgreSQL's resource. */
export function toHostFacts(answer: LookAnswer, resource: string): HostFacts {
  const { known: _, cib, node = ofWitness, postgres, ...ofHost } = answer;
  const { corosync = '', walVolume, ...ofNode } = node;
  const { server, walVolume: ofOwner = [], archive, repository, site, ...ofPostgres } = postgres;
  return {
    ...ofHost,
    ...ofNode,
    ...ofPostgres,
    ...parseServerFacts(server),
    corosync: corosync === '' ? undefined : parseCorosyncConf(corosync),
    cluster: cib === undefined ? undefined : parseClusterFacts(cib, resource),
    walVolume: walVolume && new Set([...walVolume, ...ofOwner]),
    archive: parseArchiveIdentity(archive?.identity),
    hasBackup: [archive, site].some((place) => place?.hasBackup),
    repository: repository === undefined ? undefined : parseRepositoryState(repository),
  };
}

/** The state of all nodes, as the look (call.ts) has read it. */
export type Facts = {
  readonly hosts: Readonly<Record<string, HostFacts>>;
  /** By node; only during a move with `postgres.source.clone.follow`. */
  readonly followers?: ReadonlyMap<string, FollowerFacts>;
};

/** Returns the facts of one node. Throws if the node is unknown. */
export function getHostFacts(facts: Facts, name: string): HostFacts {
  const host = getOwn(facts.hosts, name);
  if (host === undefined) throw new Error(`no facts about ${name}`);
  return host;
}

/** Whether corosync.conf is the default that Debian's package installs: a cluster "debian" with one node. */
export function isDebianDefaultCluster(found: CorosyncFacts | undefined): boolean {
  return found?.name === 'debian' && found.nodes.every(({ address }) => isLoopback(address));
}

/**
 * Returns the state and configuration of the cluster from the first node whose Pacemaker answers; undefined if none
 * answers. Debian's default cluster is ignored.
 */
export function findClusterFacts(facts: Facts): ClusterFacts | undefined {
  return findClusterHost(facts)?.cluster;
}

/** Returns the facts of the node that speaks for the cluster in `findClusterFacts`. */
export function findClusterHost({ hosts }: Facts): HostFacts | undefined {
  return Object.values(hosts).find((host) => host.cluster !== undefined && !isDebianDefaultCluster(host.corosync));
}

/** Returns Pacemaker's configuration; an empty one if no Pacemaker answers. */
export function getConfiguration(facts: Facts): Configuration {
  return findClusterFacts(facts)?.configuration ?? emptyConfiguration;
}

export function findPostgresResource({ cluster }: RegionSpec, facts: Facts): ConfiguredResource | undefined {
  return getOwn(getConfiguration(facts).resources, cluster.resources.postgresql);
}

/** Returns what Pacemaker knows about a node. */
export function findClusterNode(facts: Facts, name: string): ClusterNode | undefined {
  return findValueForNode(findClusterFacts(facts)?.status.nodes, name);
}

/** Returns an attribute that the resource agent has written for a node. */
export function findAgentAttribute(
  spec: RegionSpec,
  facts: Facts,
  node: string,
  key: AttributeKey,
): string | undefined {
  const { lifetime, name } = attributes[key];
  return getOwn(findClusterNode(facts, node)?.attributes[lifetime], name(spec.cluster.resources.postgresql));
}
