// The facts that the read-only (static) checks of `cfha verify` judge: types only. node-script.ts collects them;
// node-facts.ts and cib-facts.ts parse them.
import type { UnitFacts } from '../../bootstrap/look/facts.ts';
import type { Values } from '../../lib/pacemaker/cib/element.ts';
import type { CibFacts } from '../../status/facts/cib-facts.ts';
import type { Check, CibCheck } from '../../status/judge/configuration/check.ts';
import type { StatusObject } from '../../status/report/status-object.ts';
import type { PlatformFacts } from './platform-facts.ts';
import type { ConfigurationVerdict } from '../../bootstrap/files/configuration-test.ts';
import type { FeedServiceVerdict } from '../../status/facts/topics/feed-service.ts';

/**
 * The result of one attempt by a node to reach another node or a fence device, or to restore a WAL segment. `says` is
 * the outcome as text.
 */
export type ConnectionTest = { readonly to: string; readonly ok: boolean; readonly says: string };
/** A replication slot. `synced` is true if the standby synchronises the slot from the primary (PostgreSQL 17). */
export type ReplicationSlotFacts = {
  readonly name: string;
  readonly active: boolean;
  readonly walStatus: string;
  readonly synced?: boolean;
};

/** Login roles with an md5 hash, and lines of pg_hba.conf for other hosts with the methods md5, password or trust. */
export type WeakPasswords = {
  readonly roles: readonly string[];
  readonly lines: readonly { readonly line: string; readonly method: string }[];
};

export type ServerFacts = {
  readonly standby: boolean;
  readonly settings: Values;
  /** Changed settings that need a restart. */
  readonly pendingRestart: readonly string[];
  /** Invalid lines of the configuration files. */
  readonly fileErrors: readonly string[];
  /**
   * The lines of other configuration files that override a setting that the resource agent controls, each as
   * `NAME in FILE line N`.
   */
  readonly outranking: readonly string[];
  readonly replayPaused: boolean;
  /** Bytes of WAL that a standby has received and not replayed; undefined on a primary. */
  readonly behindBytes: number | undefined;
  readonly streaming: boolean;
  readonly databaseBytes: number;
  readonly systemId: string;
  readonly timeline: number;
  readonly checksums: boolean;
  readonly slots: readonly ReplicationSlotFacts[];
  /** Absolute paths of the tablespace directories. */
  readonly tablespaces: readonly string[];
  /** The roles and pg_hba.conf lines that are weaker than SCRAM; at most 100 of each. */
  readonly passwords: WeakPasswords;
  readonly archiver: {
    readonly last: string;
    readonly failed: number;
    readonly failing: boolean;
    readonly stalledSeconds?: number | null;
  };
};

export type NodeFacts = {
  readonly node: string;
  /** One SHA-256 hash over the resource agent's script and the executable that the script starts. */
  readonly agent: string;
  readonly versions: Values;
  readonly corosyncConf: { readonly hash: string; readonly text: string };
  /** Whether PostgreSQL would start with the node's configuration files. */
  readonly configuration?: ConfigurationVerdict;
  readonly runsSbd?: boolean;
  /** The configuration values with which corosync runs, by their keys in corosync-cmapctl. */
  readonly corosync: Values;
  /** The state of Corosync's links to the other nodes. */
  readonly links: readonly ConnectionTest[];
  readonly units: Readonly<Record<string, UnitFacts>>;
  /** Milliseconds by which the node's clock is ahead of this machine's. */
  readonly clockMs: number;
  /** The largest possible error of `clockMs`, in milliseconds: half the round-trip time to the node. */
  readonly clockErrorMs: number;
  /** Whether a time service synchronises the clock; undefined if timedatectl does not report that. */
  readonly synchronised: boolean | undefined;
  readonly server: ServerFacts | undefined;
  /** True if PGSQL.lock exists on the node. */
  readonly lock: boolean;
  /**
   * This node's tests. `ports`: TCP to PostgreSQL on each other node. `logins`: a replication login there. `fencing`:
   * power status queries.
   */
  readonly ports: readonly ConnectionTest[];
  readonly logins: readonly ConnectionTest[];
  readonly fencing: readonly ConnectionTest[];
  readonly addresses: readonly { readonly device: string; readonly address: string }[];
  /** The IP addresses to which each node's name resolves on this node. */
  readonly names: Readonly<Record<string, readonly string[]>>;
  /** MAC addresses by device. */
  readonly macs: Values;
  /** True if pg_wal is on the root file system. */
  readonly walOnRoot: boolean;
  /** Why a base backup cannot replace the data directory; undefined if nothing prevents that. */
  readonly copyObstacle: string | undefined;
  /**
   * The values that decide whether systemd removes PostgreSQL's shared memory. `uid` is the service user's UID, and
   * `removed` is logind's RemoveIPC. The field is undefined if logind does not report RemoveIPC.
   */
  readonly ipc: { readonly uid: number; readonly systemUidMax: number; readonly removed: boolean } | undefined;
  /** Environment files that only Debian's pg_ctlcluster reads. */
  readonly environmentFiles: readonly string[];
  readonly certificates: readonly { readonly file: string; readonly days: number }[];
  readonly disks: readonly { readonly what: string; readonly freeBytes: number; readonly bytes: number }[];
  /** Whether restore_command restored the last archived WAL segment; undefined: not tested. */
  readonly restored: ConnectionTest | undefined;
  /** The type of container in which the node runs, such as `lxc`; undefined: the node has its own kernel. */
  readonly container: string | undefined;
  /** The user that runs cfha-serve.service; undefined if that unit is not enabled. */
  readonly healthUser: string | undefined;
  /** Missing if the node has no repair service. */
  readonly feedService?: FeedServiceVerdict | undefined;
  /**
   * The mode of cfha-watcher.service. That service shortens failovers. `report-only`: the service neither kills a
   * frozen primary nor fences. Undefined if the service does not run.
   */
  readonly watcher: 'full' | 'report-only' | undefined;
  readonly platform: PlatformFacts;
  /** What `cfha status` reports on the node; undefined without cfha or without a cluster there. */
  readonly status?: StatusObject | undefined;
};

export type VerifyFacts = {
  readonly cib: CibFacts;
  readonly nodes: readonly NodeFacts[];
  /** For each node that did not answer: the reason. */
  readonly silent: Values;
  /** The differences from the region file; undefined: there is no region file, or the comparison failed. */
  readonly drift: readonly string[] | undefined;
  /** The newer defaults that a region of an earlier release lacks. */
  readonly offers?: readonly string[];
};

export type RegionCheck = Check<VerifyFacts> & Pick<CibCheck, 'repair'>;
