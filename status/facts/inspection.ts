// What an inspection reads on a node, beyond what the status and the watcher's measurements have. Pure.
import * as z from 'zod';
import { getOwn } from '../../lib/own-property.ts';
import { recordOf } from '../../lib/record-schema.ts';

const texts = z.array(z.string()).readonly();
const values = recordOf(z.string());
const listOf = <Shape extends z.ZodRawShape>(shape: Shape) => z.array(z.object(shape)).readonly();

/** The settings that must be the same on all nodes, because each may become the primary. The status compares others. */
export const equalSettings = [
  'max_connections',
  'max_prepared_transactions',
  'max_locks_per_transaction',
  'max_wal_senders',
  'max_worker_processes',
  'wal_level',
  'hot_standby',
  'wal_log_hints',
  'port',
  'ssl',
  'shared_buffers',
  'max_replication_slots',
  'wal_keep_size',
  'max_slot_wal_keep_size',
  'archive_mode',
  'archive_command',
  'archive_library',
  'synchronous_commit',
] as const;

export const inspectedSettings = [
  ...equalSettings,
  'restore_command',
  'max_wal_size',
  'recovery_min_apply_delay',
  'data_checksums',
] as const;

export type InspectedSetting = (typeof inspectedSettings)[number];

/**
 * The indexes were built with the version `recorded`, and this node's library has `actual`. Without `collation`, it is
 * the default collation of the database.
 */
export const changedCollationsSchema = listOf({
  database: z.string(),
  collation: z.string().optional(),
  recorded: z.string(),
  actual: z.string().nullable(),
});

export const serverSchema = z.object({
  isStandby: z.boolean(),
  isReplayPaused: z.boolean(),
  settings: z.partialRecord(z.enum(inspectedSettings), z.string()),
  /** The lines of other files that override a setting of the agent, each as `NAME in FILE line N`. */
  outranking: texts,
  /** `isIdle`: a physical slot that retains WAL for no client. The status judges the logical and the lost ones. */
  slots: listOf({ name: z.string(), isIdle: z.boolean() }),
  /** The directories of the tablespaces. */
  tablespaces: texts,
  /** The login roles with an md5 hash. */
  weakRoles: texts,
  /** The lines of pg_hba.conf for other hosts whose method is weaker than SCRAM. */
  weakRules: listOf({ line: z.string(), method: z.enum(['md5', 'password', 'trust']) }),
  lastArchivedFile: z.string(),
  changedCollations: changedCollationsSchema.default([]),
});

export type InspectedServer = z.infer<typeof serverSchema>;

export function isArchiveConfigured(settings: InspectedServer['settings']): boolean {
  const { archive_mode: mode = 'off', archive_command: command = '', archive_library: library = '' } = settings;
  return mode !== 'off' && (command !== '' || library !== '');
}

/** What only the service user may read. */
export const filesSchema = z.object({
  postgresVersion: z.string(),
  /** True if PGSQL.lock exists. */
  hasLock: z.boolean(),
  isWalOnRoot: z.boolean(),
  walFreeBytes: z.number().optional(),
  /** The environment files that only Debian's pg_ctlcluster reads. */
  environmentFiles: texts,
});

export const clusterSoftwareSchema = z.object({
  /** `agent` has a hash of the resource agent's script, and of the executable that the script starts. */
  versions: z.object({ agent: z.string(), cfha: z.string(), pacemaker: z.string(), corosync: z.string() }),
  corosyncConf: z.string(),
  /** The values with which Corosync runs, by their keys in corosync-cmapctl. */
  corosync: values,
  /** `id`: Corosync's id of the node at the other end. */
  brokenLinks: listOf({ id: z.string(), state: z.string() }),
  /** The installed units of the cluster and of PostgreSQL. */
  units: listOf({ name: z.string(), isEnabled: z.boolean() }),
  runsSbd: z.boolean(),
  /** The user that runs cfha-serve.service; undefined if that unit is not enabled. */
  endpointUser: z.string().optional(),
  /** Undefined if no watcher runs. `report-only`: it neither kills a frozen primary nor fences. */
  watcher: z.enum(['full', 'report-only']).optional(),
  pcsdCertificateExpiryMs: z.number().optional(),
});

export const operatingSystemSchema = z.object({
  /** Undefined if timedatectl does not report it. */
  isClockSynchronised: z.boolean().optional(),
  interfaces: listOf({
    device: z.string(),
    mac: z.string().optional(),
    addresses: listOf({ address: z.string(), prefix: z.number() }),
  }),
  /** The addresses to which each node's name resolves on this node. */
  names: recordOf(texts),
  /** `uid`: that of the service user. `isRemoved`: logind's RemoveIPC. Undefined if logind does not report it. */
  ipc: z.object({ uid: z.number(), systemUidMax: z.number(), isRemoved: z.boolean() }).optional(),
  /** The type of the node's container, such as `lxc`; undefined if the node has its own kernel. */
  container: z.string().optional(),
  isJournalVolatile: z.boolean(),
  /** The .network files in use with which systemd-networkd removes the addresses and routes of other programs. */
  exclusiveNetworks: texts,
});

export const hostSchema = z.object({
  ...clusterSoftwareSchema.shape,
  ...operatingSystemSchema.shape,
  /** Undefined without the service user. */
  files: filesSchema.optional(),
  /** Undefined if the server gives no session, which the status reports. */
  server: serverSchema.optional(),
  /** What starts PostgreSQL on the region's data without Pacemaker. */
  starters: listOf({ what: z.string(), command: z.string() }),
  /** The services of the cluster that needrestart restarts, and the packages that are updated automatically. */
  automaticRestarts: texts,
  automaticInstallations: texts,
  /** Why the poolers cannot be paused from this node; undefined without a list of poolers. */
  poolerObstacles: texts.optional(),
  /** Why a replication login of this node fails, by the node that it has tried. */
  refusedLogins: values,
});

/** `foreign`: the directory has files, but no link in pg_tblspc refers to it. */
export const tablespacesSchema = listOf({
  directory: z.string(),
  state: z.enum(['ours', 'empty', 'missing', 'foreign', 'owned by another user']),
});

/** What a node has of that which the primary names. */
export const copySchema = z.object({
  tablespaces: tablespacesSchema,
  /** Why restore_command has not restored the last archived segment; null if it has, and undefined without a test. */
  restoreFailure: z.string().nullish(),
});

export type InspectedHost = Readonly<z.infer<typeof hostSchema> & Partial<z.infer<typeof copySchema>>> & {
  readonly node: string;
  /** By how much the node's clock is ahead of the caller's, and the largest possible error of that. */
  readonly clockMs: number;
  readonly clockErrorMs: number;
  /** The result of a trial start with the node's configuration files. */
  readonly trialStart: Readonly<{ state: 'accepted' | 'refused' | 'untested'; because: string }>;
};

/** Returns the interface with the address to which the node's name resolves. */
export function findOwnInterface({
  node,
  names,
  interfaces,
}: InspectedHost): InspectedHost['interfaces'][number] | undefined {
  const own = getOwn(names, node) ?? [];
  return interfaces.find(({ addresses }) => addresses.some(({ address }) => own.includes(address)));
}
