// Defines the snapshot: the facts that the agent reads before it decides. Also derives the state of the server from a
// snapshot.
import type { SourceTablespace } from '../lib/postgres/data/base-backup.ts';
import type { Lsn } from '../lib/postgres/wal/lsn.ts';
import type { PostmasterStatus } from '../lib/postgres/server/pidfile.ts';
import type { ServerStatus, StandbySender } from '../lib/postgres/server/queries.ts';
import type { StoredSlot } from '../lib/postgres/slots/stored.ts';
import type { SummarizerFiles } from '../lib/postgres/summarizer/rule.ts';
import type { SessionFailure } from '../lib/postgres/client/failure.ts';
import type { Settings } from '../lib/postgres/settings/config-files.ts';
import type { StandbyLimits } from '../lib/postgres/settings/standby-limits.ts';
import type { RecoveryPhase } from '../meta/recovery-record.ts';
import type { Reason } from './reasons.ts';
import type { TimelineHistory } from '../lib/postgres/wal/timeline-history.ts';
import type { DivergenceEvidence } from './rules/rejoin/divergence.ts';
import type { Cluster } from '../lib/pacemaker/cib/state.ts';
import type { ActionOf, OptionalAction } from '../meta/automatic/actions.ts';
import type { EarlyAddress, IncludedFile } from './steps.ts';

/** The server's answer to the agent's query, or the error. */
export type StatusQueryResult =
  | { readonly answer: ServerStatus; readonly monitorSqlFailure?: string | undefined }
  | { readonly failure: SessionFailure };

/** The state of the background job that rewinds or clones this node. */
export type RejoinJob =
  | { readonly state: 'runs' }
  /**
   * The job has failed or was killed. `atMs`: the time when the job failed or, if it was killed, when it started, in ms
   * since 1970.
   */
  | { readonly state: 'failed'; readonly because: Reason; readonly atMs: number };

/** The state of the diverged WAL that the agent saves before a rewind or clone, and the result of that rewind. */
export type PreservedWal = {
  /** True if the WAL is preserved up to the end of the diverged WAL. */
  readonly complete: boolean;
  /** True after a complete rewind. */
  readonly rewound: boolean;
  /** The error of pg_rewind, if the failure is permanent. */
  readonly noRewind: string | undefined;
};

/** Consecutive base backups that have failed with the same error while the primary answered. */
export type FailedBackup = {
  /** The name of the primary's node. */
  readonly primary: string;
  /**
   * `error`: the error message that all these attempts had. `words`: the warnings and errors of the failed program, for
   * the message to the administrator.
   */
  readonly error: string;
  readonly words: string;
  readonly count: number;
  /** True if an administrator has requested the last base backup. */
  readonly byConsent: boolean;
};

/**
 * The size and tablespaces of the primary's data, and whether this node can take a base backup. `unknown`: why the
 * query has failed.
 */
export type BaseBackupFacts =
  | {
      readonly bytes: number;
      readonly tablespaces: readonly SourceTablespace[];
      /** Free space on the file system of the data directory. */
      readonly freeBytes: number;
      /** Why a base backup cannot replace the data directory, if there is an obstacle. */
      readonly obstacle: string | undefined;
    }
  | { readonly unknown: string };

/**
 * The values with which the server would start now, for the settings that the agent relies on. A setting that is not
 * configured anywhere is left out.
 */
export type ConfiguredSettings =
  | {
      readonly settings: Settings;
      /**
       * The primary's values of settings that a standby must at least match, such as max_connections. Read from
       * pg_control; undefined if unknown.
       */
      readonly limits: StandbyLimits | undefined;
      /** The names of the settings on the running server's command line. */
      readonly given?: readonly string[] | undefined;
    }
  | { readonly unreadable: string };

/**
 * The timeline history that a standby publishes for a comparison of WAL, with a checksum of the last part of its WAL.
 * The checksum is undefined if pg_wal lacks that WAL.
 */
export type PublishedHistory = { readonly lineage: TimelineHistory; readonly sum: string | undefined };

/**
 * The timeline history and checksum of this node. `sums`: for each other node, the checksum of this node's WAL just
 * before that node's end of WAL.
 */
export type HistoryComparison = PublishedHistory & { readonly sums: Readonly<Record<string, string | undefined>> };

/** The recovery that an action waits for. */
export type RecoveryProgress = {
  /** The startup process. */
  readonly pid: number;
  readonly phase: RecoveryPhase;
  /** The WAL on this node that is not replayed yet; undefined if unknown. */
  readonly bytesLeft: number | undefined;
  /** The time since the last advance; undefined if this action has seen none. */
  readonly idleMs: number | undefined;
};

/** What this action has last told pg_ctl to do, and whether pg_ctl has seen the result. */
export type ServerOrder = { readonly to: 'start' | 'promote'; readonly isDone: boolean };

/** What this node has of the virtual IPs that follow the primary. */
export type AddressFacts = {
  /** The addresses on this node's devices; undefined without the CIB. */
  readonly held: readonly string[] | undefined;
  /** True if the agent has closed PostgreSQL's port at such addresses. */
  readonly isClosed: boolean;
  /** At the end of a promotion: the addresses that run nowhere, and that Pacemaker will start here next. */
  readonly due?: readonly EarlyAddress[];
  /** The addresses that a promotion has added, and that have not expired yet. */
  readonly early?: readonly EarlyAddress[];
};

/** The result of this action's step `fetch slots`. `waiting`: some slots need the step `install slots`. */
export type SlotFetch = { readonly state: 'done' | 'waiting' } | { readonly state: 'failed'; readonly because: string };

/** All facts that a rule gets about the server, its files and the cluster. */
export type Snapshot = {
  /** The running postmaster of the data directory; undefined if there is none. */
  readonly postmaster: { readonly pid: number; readonly status: PostmasterStatus | undefined } | undefined;
  /** True if processes of the server have outlived their postmaster. */
  readonly hasOrphans?: true;
  /** The server's answer to the status query, or the error. Undefined: not queried. */
  readonly session: StatusQueryResult | undefined;
  /** A primary's standbys a moment after `session`. Read only if it matters whether one that lags keeps up. */
  readonly laterSenders?: readonly StandbySender[] | undefined;
  /** PostgreSQL removes standby.signal at a promotion, so the file shows the role if the server does not answer. */
  readonly standbySignal: boolean;
  /** True if the server has no WAL sender process. Read only if the server refuses the agent's session. */
  readonly sendsNoWal?: boolean;
  /** True if pg_control shows a clean shutdown. Undefined: not queried. */
  readonly cleanShutdown?: boolean | undefined;
  /** The LSN of the shutdown checkpoint of a former primary. Undefined: not queried, or none. */
  readonly shutdownAt?: Lsn | undefined;
  /**
   * How long recovery has waited for the current restore_command. Undefined: not queried, or recovery does not wait.
   */
  readonly restoringMs?: number | undefined;
  readonly recovery?: RecoveryProgress | undefined;
  readonly order?: ServerOrder | undefined;
  /** Why the server has ended or its recovery has failed; empty if no cause was found. Undefined: not queried. */
  readonly cause?: string | undefined;
  /**
   * True if PGSQL.lock exists. The agent writes that file before a promotion, so the file marks a current or former
   * primary.
   */
  readonly lock: boolean;
  /** True if the data directory is a base backup that was never started. Undefined: not queried. */
  readonly freshBackup?: boolean;
  /**
   * True if the data have not diverged, and pg_wal has files that this node has not archived. A standby would remove
   * them.
   */
  readonly unarchivedWal?: true;
  /**
   * True if the agent wrote PGSQL.lock because this node has run as a primary without a recorded promotion (a rogue).
   */
  readonly rogueLock?: boolean;
  /** True if tmpdir has recovery.conf, which the agent writes whenever it starts a standby. */
  readonly ranAsStandby?: boolean;
  /** Set during an unfinished rewind: the name of the folder with the copy of the diverged WAL. */
  readonly rewinding?: string | undefined;
  /** The comparison of this node's data with the primary's. Undefined: not compared. */
  readonly evidence?: DivergenceEvidence | undefined;
  /** The state of the copy of diverged WAL that the agent saves before a rewind or clone. */
  readonly preservedWal?: PreservedWal | undefined;
  /** The settings with which the server would start now. Undefined: not queried. */
  readonly configured?: ConfiguredSettings | undefined;
  /** Set if the data directory is empty or incomplete. */
  readonly missing?: 'empty' | 'incomplete' | undefined;
  /** `whole`: a complete base backup is ready to replace the data. `old`: the replaced data still exist. */
  readonly copy?: { readonly whole: boolean; readonly old: boolean } | undefined;
  /** The size of the primary's data, and the free space for a base backup on this node. Undefined: not queried. */
  readonly source?: BaseBackupFacts | undefined;
  /** The record of failed base backups. Undefined: none has failed, or not queried. */
  readonly failedCopy?: FailedBackup | undefined;
  /** The systemd unit that rewinds or clones this node; undefined if there is none. */
  readonly job?: RejoinJob | undefined;
  /**
   * True if this action can start a background job: systemd runs on this node, and the action is not itself that job.
   */
  readonly background?: boolean;
  /** True if this start is the background job, for which Pacemaker does not wait. */
  readonly isJob?: boolean;
  /** The free and total space of the file system of pg_wal. Undefined: not queried. */
  readonly walDisk?: { readonly freeBytes: number; readonly bytes: number } | undefined;
  /** The replication slots in the data directory. Undefined: it has none, or the mode has no replication. */
  readonly slots?: readonly StoredSlot[];
  readonly slotFetch?: SlotFetch;
  /** The rounds of an election: the texts of the files xlog_note.0, .1, … up to the first number that is missing. */
  readonly notes: readonly string[];
  /** The newest timeline in pg_wal. Undefined: not read, or none. */
  readonly walTimeline?: number | undefined;
  /** The timeline history of this standby, compared with those of all other nodes. Undefined: not queried. */
  readonly comparison?: HistoryComparison | undefined;
  /** The standby names in rep_mode.conf; undefined if the file is missing or does not have the agent's format. */
  readonly syncNames: readonly string[] | undefined;
  /** Set if rep_mode.conf has the fallback of go_alone=never: one of these standbys must confirm each commit. */
  readonly fallbackNames?: readonly string[] | undefined;
  /** The slots in logical_wait.conf; undefined if the file is missing or does not have the agent's format. */
  readonly logicalWait?: readonly string[] | undefined;
  /** The files that exist, but have no include line in the configuration file. Only a recurring monitor reads this. */
  readonly lostIncludes?: readonly IncludedFile[];
  /** True if the server was started with the agent's config_file, and that is gone. Only a recurring monitor reads this. */
  readonly lacksAgentConfig?: true;
  /** When the configuration file last changed, in ms since 1970. Only read in mode sync. */
  readonly configChangedAtMs?: number | undefined;
  /** With `lostIncludes`: true if the configuration file ends with a whole line, and has not changed for a while. */
  readonly isConfigSettled?: boolean;
  /** With `lostIncludes`: true if the server still has the settings of these files. */
  readonly areIncludesLoaded?: boolean;
  /** Only a recurring monitor of a server with a WAL summarizer reads this. */
  readonly summarizerFiles?: SummarizerFiles;
  /** Undefined: no rule needs them. */
  readonly addresses?: AddressFacts | undefined;
  /**
   * The state of the cluster from the CIB. Undefined: not queried, or unreadable; `clusterFailure` then has the error.
   */
  readonly cluster: Cluster | undefined;
  readonly clusterFailure?: string | undefined;
  /**
   * The attribute `data-status` of each node in the CIB copy of each other online node. The entry of a node that does
   * not answer is empty.
   */
  readonly peerRecords?: Readonly<Record<string, Readonly<Record<string, string>>>> | undefined;
  /** The time of this snapshot, in ms since 1970. */
  readonly nowMs: number;
  /** The time until the agent's deadline in ms. The deadline lies before Pacemaker's time-out. */
  readonly remainingMs: number;
};

/**
 * The state of the server.
 * - `stopped`: no postmaster runs.
 * - `starting`: the server is recovering, and accepts no connections yet.
 * - `stopping`: the server is shutting down.
 * - `standby`, `primary`: the server answers in that role. If the action does not query the server, standby.signal
 *   shows the role.
 * - `full`: all connections are in use.
 * - `locked`: the server works, but refuses the agent's login or its query.
 * - `hung`: the server accepts a connection, but does not answer.
 * - `unreadable`: the server answers with another error.
 */
export type ServerState =
  'stopped' | 'starting' | 'stopping' | 'standby' | 'primary' | 'full' | 'locked' | 'hung' | 'unreadable';

const statesByFailure = {
  absent: 'starting', // The postmaster runs but does not listen: not yet, or no longer.
  starting: 'starting',
  full: 'full',
  hung: 'hung',
  refused: 'unreadable',
  insecure: 'unreadable',
  failed: 'unreadable',
} as const satisfies Record<SessionFailure['kind'], ServerState>;

/** Returns the state of the server. No other function derives the state from the facts. */
export function classifyServer(snapshot: Snapshot): ServerState {
  const { postmaster, session } = snapshot;
  if (postmaster === undefined) return 'stopped';
  if (session !== undefined && 'answer' in session) return session.answer.inRecovery ? 'standby' : 'primary';
  if (postmaster.status === 'stopping') return 'stopping';
  if (session === undefined) return snapshot.standbySignal ? 'standby' : 'primary';
  return classifyFailure(session.failure);
}

function classifyFailure({ kind, lockout }: SessionFailure): ServerState {
  return lockout === undefined ? statesByFailure[kind] : 'locked';
}

export function getServerStatus(snapshot: Snapshot): ServerStatus | undefined {
  return snapshot.session !== undefined && 'answer' in snapshot.session ? snapshot.session.answer : undefined;
}

export function describeServerFailure(snapshot: Snapshot): string {
  return snapshot.session !== undefined && 'failure' in snapshot.session
    ? snapshot.session.failure.message
    : 'no answer';
}

/** Returns the node that Pacemaker has promoted; undefined if there is none, or if the CIB could not be read. */
export function findPromotedNode({ cluster }: Pick<Snapshot, 'cluster'>): string | undefined {
  return Object.entries(cluster?.nodes ?? {}).find(([, node]) => node.role === 'Promoted')?.[0];
}

export const isTurnedOffIn = (
  { cluster }: Pick<Snapshot, 'cluster'>,
  name: OptionalAction & ActionOf<'agent'>,
): boolean => cluster?.turnedOff?.includes(name) === true;

export function hasPromotedNode(snapshot: Pick<Snapshot, 'cluster'>): boolean {
  return findPromotedNode(snapshot) !== undefined;
}

/** Returns true if the server must not be stopped for a restart, because it might not get its whole configuration. */
export function hasLostIncludes({ lostIncludes = [] }: Snapshot): boolean {
  return lostIncludes.length > 0;
}
