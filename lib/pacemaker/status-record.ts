// Defines the file from which the health endpoint (`cfha serve`) reads the status of the region. The endpoint is
// unprivileged, and only root can query the cluster. The unit cfha-status.service replaces the file every few seconds
// (docs/decisions/0025).
import { readTimedRecord } from '../host/files/timed-record.ts';
import type { FenceProof } from './fencing/device.ts';

/** Only root can write to this directory. The directory is gone after a reboot. */
export const statusRecordDirectory = '/run/cfha-status';
export const statusRecordFile = `${statusRecordDirectory}/region.json`;
/**
 * This file exists while notifications of events, such as a failover, cannot be delivered to the receiver that
 * `monitoringFile` names.
 */
export const deliveryFailureFile = `${statusRecordDirectory}/events-wait`;

/**
 * The directory in which cfha-status.service keeps data across reboots: the history of the region, and events that are
 * not delivered yet.
 */
export const statusStateDirectory = '/var/lib/cfha-status';

/** Where a recorder keeps its waiting events, marks a failed delivery, and logs. */
export type OutboxPlace = Readonly<Record<'file' | 'failureFile' | 'journal', string>>;
export const regionOutbox: OutboxPlace = {
  file: `${statusStateDirectory}/events.json`,
  failureFile: deliveryFailureFile,
  journal: 'cfha-status',
};

/**
 * The file that configures where events are sent. `cfha bootstrap` writes the file from the key `monitoring`; only root
 * may read it.
 */
export const monitoringFile = '/etc/cfha/monitoring.json';

/**
 * The version of the file format. A record with another format number comes from another version of cfha, and is
 * rejected.
 */
export const statusRecordFormat = 2;

/** `answer`: the word with which `says` begins, if it has one. */
export type RecordedProblem = Readonly<{
  code: string;
  node?: string | null | undefined;
  answer?: string | null | undefined;
  says: string;
  todo: string;
}>;

export type NodeRecord = {
  readonly name: string;
  /** The address of the node for Corosync; null if corosync.conf does not have it. */
  readonly address: string | null;
  readonly online: boolean;
  readonly role: 'primary' | 'standby' | null;
  /** The replication mode of a streaming standby; null for other nodes. */
  readonly sync: 'async' | 'sync' | 'quorum' | null;
  readonly failures: number;
  /** The last failure of the past day that the watcher has recorded. */
  readonly last_failure?: { readonly at: string } | null;
  readonly rejoining: boolean;
  /** True for a delayed reader that waits only for its delay. */
  readonly replay_on_time?: boolean;
};

export type RegionRecord = {
  /** The name of the cluster; empty if corosync.conf has none. */
  readonly name: string;
  /** The name of the node that has written the record. */
  readonly node: string;
  readonly port: number;
  readonly writable: boolean;
  /**
   * The WAL that a failure of the primary would lose now, in bytes; null if the amount is unknown or has no upper
   * bound.
   */
  readonly lossBytes: number | null;
  /** The problems that prevent clients from writing, or that would make a failover fail or lose data. */
  readonly problems: readonly RecordedProblem[];
  /** The verdict on each condition of health. */
  readonly conditions?: readonly { readonly name: string; readonly state: 'holds' | 'broken' | 'unknown' }[];
  /** The command that an administrator should run first; null if no action is needed. */
  readonly todo: string | null;
  readonly quorate: boolean;
  readonly maintenance: boolean;
  readonly fencing: {
    readonly enabled: boolean;
    readonly devices: readonly { readonly id: string; readonly failed: boolean }[];
    /** The last finished fencing: seconds since 1970, and whether it failed; null if none is recorded. */
    readonly last: { readonly at: number; readonly failed: boolean } | null;
  };
  /** When the server's TLS certificate expires, in seconds since 1970; null without TLS. */
  readonly certificateExpiry: number | null;
  /** The scheduled switchover, if one is waiting. */
  readonly switchover: { readonly at: string; readonly to: string | null } | null;
  readonly nodes: readonly NodeRecord[];
  /** The progress of each node that is being rewound or cloned to become a standby. */
  readonly rejoins: readonly { readonly node: string; readonly doneBytes: number; readonly totalBytes: number }[];
  /** How many disks of this node are nearly full or full; missing if they were not measured. */
  readonly disksNearlyFull?: number | undefined;
  /** The state of this node's repair service; missing if it has none, or the state is not measured. */
  readonly feedService?: 'working' | 'stopped' | 'failing' | undefined;
  /**
   * How many PostgreSQL settings from the region file are overridden by another file on this node; null if the number
   * is unknown.
   */
  readonly drift: number | null;
  /** The result of the last periodic test of the fence devices; null if there is none. */
  readonly fenceProof: FenceProof | null;
  /** For each backup job: the time of its last success in seconds since 1970, and whether its last run has failed. */
  readonly backups?: readonly { readonly job: string; readonly succeeded_at: number; readonly failed: boolean }[];
  /** The object that `cfha status --json` prints. */
  readonly status: unknown;
};

/** The fields that the metrics read from an event of `cfha history --json`. */
export type EventRecord = {
  readonly event: string;
  readonly at: string;
  readonly lost_bytes: number | null;
  readonly phases: readonly { readonly phase: string; readonly took_ms: number }[];
};

/** The end of a timeline, in the format of the endpoint /history in Patroni's REST API. */
export type TimelineEnd = readonly [timeline: number, lsn: number, reason: string, time?: string];

/**
 * The latest events that this node has recorded, and the latest timeline switches. Both lists start with the oldest
 * entry.
 */
export type HistoryRecord = { readonly events?: readonly EventRecord[]; readonly timelines?: readonly TimelineEnd[] };

/**
 * The content of the file. `at`: when it was written (monotonic clock, ms). `problem`: why the cluster could not be
 * read.
 */
export type StatusRecord = HistoryRecord & { readonly at: number } & (
    { readonly region: RegionRecord } | { readonly problem: string }
  );

/** Returns the region of a record; undefined without a record, or if the cluster could not be read. */
export function selectRegion(record: StatusRecord | undefined): RegionRecord | undefined {
  return record !== undefined && 'region' in record ? record.region : undefined;
}

/** Returns the text of the file. */
export function formatStatusRecord(record: StatusRecord): string {
  return `${JSON.stringify({ format: statusRecordFormat, ...record })}\n`;
}

/**
 * Returns the status record of this host; undefined if the file is missing. For an unreadable or outdated record, the
 * result has a `problem`.
 */
export function readStatusRecord(nowMs: number, file = statusRecordFile): StatusRecord | undefined {
  const source = { file, format: statusRecordFormat, writer: 'cfha-status.service' };
  return readTimedRecord(source, nowMs) as StatusRecord | undefined;
}
