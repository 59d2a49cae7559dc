// The facts that bootstrap collects about each node: files, units, data directory, PostgreSQL, cluster.
import { findValueForNode } from '../../lib/pacemaker/node-name.ts';
import { attributes, type AttributeKey } from '../../meta/attributes.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import type { FollowerFacts } from '../source/follower/state.ts';
import { isLoopback } from '../../lib/host/network/address.ts';
import { getOwn } from '../../lib/own-property.ts';
import type { Cluster, ClusterNode } from '../../lib/pacemaker/cib/state.ts';
import type { CorosyncConf } from '../../lib/pacemaker/corosync/conf.ts';
import type { OperationTime } from '../../lib/pacemaker/cib/operations.ts';
import type { InvalidLine } from '../../region/access/access-merge.ts';
import {
  emptyConfiguration,
  type Configuration,
  type ConfiguredResource,
} from '../../lib/pacemaker/cib/configuration.ts';
import type { RepositoryState } from '../backup/repository/state.ts';
import type { ServerUse } from '../server/setting-changes/server-use.ts';
import type { DeviceVote } from '../cluster/corosync/device-vote.ts';
import type { UnitFacts } from '../../node/facts/units.ts';
import type { StorageFacts } from '../storage/block-device.ts';
import type { LabelFacts } from '../storage/labels.ts';
import type { MountPointFacts } from '../storage/mount-point.ts';
import type { SbdDiskFacts } from '../fencing/sbd/disk.ts';
import type { WalVolumeFact } from '../storage/wal-volume/volume-facts.ts';
import type { FileFacts } from './call.ts';
import type { ServerPaths } from '../adoption/outer-settings/outer-files.ts';
import type { DataFacts } from '../database/facts.ts';

export type { DataFacts, FileFacts, MountPointFacts, SbdDiskFacts, StorageFacts, UnitFacts, WalVolumeFact };

/** The state of PostgreSQL on a node. `unanswering`: the server runs, but does not answer a query. */
export type ServerFacts =
  | { readonly state: 'stopped' | 'unanswering' | 'standby' }
  | {
      readonly state: 'primary';
      /**
       * Password verifiers of the roles that the region file names and that exist on the server, by the name of the
       * role.
       */
      readonly roles: Readonly<Record<string, string>>;
      /** All roles that log in with a password that is stored as md5. */
      readonly md5Roles?: readonly string[] | undefined;
      /** Attributes of the same roles as in `roles`, such as `login`, `connections 10` and `member of pg_monitor`. */
      readonly attributes: Readonly<Record<string, readonly string[]>>;
      /** The owner of each database, by the name of the database. */
      readonly databases: Readonly<Record<string, string>>;
      /** Encoding and locale of each database, by the name of the database. */
      readonly locales: Readonly<Record<string, { readonly encoding: string; readonly locale: string }>>;
    };

/**
 * A PostgreSQL setting whose new value needs a restart. `now` is the value in effect, and `next` is the value in the
 * configuration files.
 */
export type PendingSetting = {
  readonly name: string;
  readonly now: string;
  readonly next: string;
  /** The agent has kept a limit at the start, because the WAL that the standby replays needs it. */
  readonly isKept?: boolean;
};

/**
 * A line in PostgreSQL's configuration files: either a line outside cfha.conf, or a line of cfha.conf that PostgreSQL
 * refuses.
 */
export type SettingLine = {
  readonly file: string;
  readonly line: number;
  /** Name of the setting in lower case; empty if PostgreSQL cannot read the line. */
  readonly name: string;
  readonly value: string;
  /** Why PostgreSQL refuses the line; empty if the line is valid. */
  readonly error: string;
  /**
   * Whether PostgreSQL reads the line after cfha.conf (the file with the region's settings), so that the line overrides
   * that file.
   */
  readonly last: boolean;
};

export type CorosyncFacts = CorosyncConf;

/** The current state of one host, as the look (call.ts) has read it. */
export type HostFacts = {
  readonly files: Readonly<Record<string, FileFacts | undefined>>;
  /** The addresses to which each node's name resolves on this host, by name. */
  readonly names: Readonly<Record<string, readonly string[]>>;
  /** The IP addresses of this host's interfaces. */
  readonly addresses: readonly string[];
  readonly units: Readonly<Record<string, UnitFacts | undefined>>;
  /**
   * The systemd services that still run the former cfha executable, because they were not restarted after its
   * replacement.
   */
  readonly outdatedServices?: readonly string[];
  readonly corosync: CorosyncFacts | undefined;
  /** Undefined without `quorum` in the region file. */
  readonly deviceVote?: DeviceVote | undefined;
  /** The hosts for which pcs on this host has an authentication token (`pcs host auth`). */
  readonly authenticated: readonly string[];
  readonly data: DataFacts;
  readonly server: ServerFacts;
  /** The content of pg_hba.conf; undefined if it is missing, not readable or not a regular file. */
  readonly access?: string | undefined;
  /** The configuration files that `cfha adopt` has yet to move into the data directory. */
  readonly outerPaths?: ServerPaths | undefined;
  /** Lines of pg_hba.conf that PostgreSQL cannot read. */
  readonly invalidAccess?: readonly InvalidLine[];
  /** Installed extensions by database, only for databases that have `extensions` in the region file. */
  readonly extensions?: Readonly<Record<string, readonly string[]>>;
  /** Extensions in the region file whose packages are missing on this host. */
  readonly missingExtensions?: readonly string[];
  /** Settings that wait for a restart: the configuration files have a new value that a reload cannot apply. */
  readonly pendingRestart: readonly PendingSetting[];
  /**
   * Configuration lines that cfha has not written, in the order in which PostgreSQL reads them; undefined if PostgreSQL
   * does not run.
   */
  readonly settingLines?: readonly SettingLine[];
  /** Replication slots, sessions and the like; undefined if PostgreSQL does not run. */
  readonly replicationUse?: ServerUse;
  /** Configuration files that have changed since PostgreSQL loaded them. */
  readonly unloadedFiles: readonly string[];
  /** Whether the firewall rules that cfha has written are active. */
  readonly firewall: boolean;
  /** The region's mount points: mounted device, device in /etc/fstab, owner and mode. */
  readonly folders?: Readonly<Record<string, MountPointFacts | undefined>>;
  /** SELinux types of PostgreSQL's directories; undefined if SELinux is not enforcing. */
  readonly labels?: Readonly<Record<string, LabelFacts | undefined>>;
  /** The SELinux type of the port of S3, if the policy forbids PostgreSQL to connect there. */
  readonly deniedS3Port?: string;
  /** The state of `storage.device`; undefined without `storage` in the region file. */
  readonly storage?: StorageFacts | undefined;
  /** The state of `postgres.wal.storage.device`; undefined without that key. */
  readonly walStorage?: StorageFacts | undefined;
  /** Undefined without `postgres.wal`. */
  readonly walVolume?: ReadonlySet<WalVolumeFact> | undefined;
  /**
   * What sbd's settings file is for. `level`: bootstrap has written it for `fencing.watchdog`. `disks`: it names shared
   * disks.
   */
  readonly sbdUse?: 'level' | 'disks' | undefined;
  /** The devices of `fencing.sbd` or `fencing.watchdog`; undefined without these keys. */
  readonly sbd?: { readonly hasWatchdog: boolean; readonly disks: Readonly<Record<string, SbdDiskFacts | undefined>> };
  /** Undefined if no node has `routes` in the region file. */
  readonly routes?: readonly { readonly to: string; readonly via: string }[];
  /**
   * The owner, group and mode of the directory for `postgres.log.group`, such as `postgres:adm 2750`; undefined if it
   * is missing.
   */
  readonly logDirectory?: string | undefined;
  /** Whether this host gets an answer from PostgreSQL at the clients' virtual IP. */
  readonly vipAnswers: boolean;
  /**
   * The content of cfha-archive.json, which identifies the WAL archive; undefined if the service user cannot read that
   * file.
   */
  readonly archive?: { readonly systemId: string; readonly id: string } | undefined;
  /** Set if that archive has a backup of `cfha backup`. */
  readonly hasBackup?: true;
  /** What the node sees of `backup.repository`; undefined before pgBackRest is configured. */
  readonly repository?: RepositoryState | undefined;
  /** The programs in archive_command and restore_command that the service user can run. */
  readonly runnablePrograms?: readonly string[];
  readonly cluster:
    | {
        readonly status: Cluster;
        readonly configuration: Configuration;
        /** The CIB's `crm_feature_set`. */
        readonly featureSet?: string | undefined;
        /** How long Pacemaker's last operation on PostgreSQL took, by node. */
        readonly times?: Readonly<Record<string, OperationTime>>;
        /** The nodes on which no recurring monitor of PostgreSQL runs. */
        readonly unmonitored?: readonly string[];
        /** The nodes that have the record of a failed start without a fail count. */
        readonly leftFailures?: readonly string[];
        /** The nodes on which Pacemaker has not started to probe PostgreSQL. */
        readonly unprobed?: readonly string[];
        /** The agent's reason for the last failed operation on each node that has one. */
        readonly exitReasons?: readonly { readonly node: string; readonly reason: string }[];
      }
    | undefined;
};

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
export function findClusterFacts(facts: Facts): HostFacts['cluster'] {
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
