// The types for the facts that a site collects, and for the steps that a site can take. Facts and steps are plain data.
import type { SummarizerStatus } from '../../lib/postgres/summarizer/rule.ts';
import type { StorageCondition } from '../../lib/host/storage/storage-condition.ts';
import type { SiteRole } from '../../lib/pacemaker/cib/site-role.ts';
import { findOtherSite, type SiteName } from '../config/site-name.ts';
import type { VoterReports } from '../lease/voter.ts';

/** The state of PostgreSQL on a site. `hung`: the postmaster runs, but does not answer. */
export type ServerState = 'stopped' | 'starting' | 'standby' | 'primary' | 'hung';

type Answer = {
  readonly answers: true;
  readonly inRecovery: boolean;
  readonly timeline: number;
  readonly systemId: string;
  /** The end of WAL on the other site; undefined if unknown. */
  readonly position: bigint | undefined;
  readonly logicalSlots?: readonly string[] | undefined;
};

type FailedCheck = {
  readonly answers: false;
  readonly because: string;
  /** True if the server has sent an error or anything else, or still sends WAL. Such a server may be committing. */
  readonly isAlive?: boolean;
};

/** The result of a check of the other site's PostgreSQL: its role and WAL position, or why it did not answer. */
export type OtherServer = Answer | FailedCheck;

export function refusesCheck(other: OtherServer): other is FailedCheck & { readonly isAlive: true } {
  return !other.answers && other.isAlive === true;
}

export function answersAsPrimary(other: OtherServer): other is Answer & { readonly inRecovery: false } {
  return other.answers && !other.inRecovery;
}

export function answersAsStandby(other: OtherServer): other is Answer & { readonly inRecovery: true } {
  return other.answers && other.inRecovery;
}

/** The last message of the primary to this standby's WAL receiver. */
export type ReceiverMessage = { readonly primaryEnd: bigint; readonly ageMs: number };

export type PossibleLoss = {
  /**
   * The standby lacks at most the commits of this time. Undefined without evidence that the standby was ever current.
   */
  readonly ms: number | undefined;
  /** The standby lacks at least this much WAL. */
  readonly bytes: number;
  /** For how long the other site has given no sign of life. */
  readonly silentMs: number;
};

export type LossLimit = { readonly ms: number; readonly bytes: number };

/** The state that a site saves on its disk. */
export type SiteState = {
  /**
   * The last epoch in which this site was the primary. On the primary, this is the current epoch. An epoch is one
   * site's turn as the primary, and each turn has a higher number.
   */
  readonly epoch: number;
  /** The last epoch that this site has requested, whether it was granted or not. */
  readonly requested: number;
  /** The last epoch in which this site streamed from the other site as a standby. */
  readonly followed: number;
  /** The number of consecutive failed checks of the other site. */
  readonly failures: number;
};

/**
 * The state of the gate: the packet filter that opens or closes PostgreSQL's port to clients. `absent`: the filter does
 * not exist.
 */
export type GateStatus = 'open' | 'closed' | 'absent';

/** What a node reads from Pacemaker, on a site that is a region (a Pacemaker cluster). */
export type RegionFacts = {
  readonly node: string;
  /**
   * `leading`: the region may have a primary. `following`: its nodes stream from the other site. `waiting`: neither.
   * Undefined if Pacemaker does not answer or has no quorum. Also undefined while this node accepts clients: the CIB is
   * then not read, so that a slow Pacemaker cannot delay the lease renewal.
   */
  readonly role: SiteRole | undefined;
  /** Whether Pacemaker has promoted this node. */
  readonly isPromoted: boolean;
  /** The name of PostgreSQL's clone resource, if that resource is disabled (target-role=Stopped). */
  readonly disabledClone?: string | undefined;
  /** Whether Pacemaker is in maintenance mode, and so would promote no node. */
  readonly isPaused?: boolean;
  /** Whether this node is the first in the list `nodes` of global.yaml. */
  readonly isFirstNode?: boolean;
  /** Another node of this region, on which `cfha switchover` runs. */
  readonly switchingNode?: string | undefined;
};

/**
 * Everything that a site reads before it decides: PostgreSQL on both sites, the saved state, the voters' reports and
 * the gate.
 */
export type Facts = {
  readonly site: SiteName;
  /** The host names of both sites, for log lines. */
  readonly hosts: Readonly<Record<SiteName, string>>;
  readonly server: ServerState;
  readonly timeline: number | undefined;
  readonly systemId: string | undefined;
  /** Whether this site's PostgreSQL is a standby that receives WAL from the other site: see `isStreamingFrom`. */
  readonly streams: boolean;
  /** Whether this site's PostgreSQL sends WAL to the other site, which is therefore a standby. */
  readonly sendsWal?: boolean;
  /** What a promotion of this standby would lose: see loss/bound.ts. */
  readonly loss: PossibleLoss;
  readonly lossLimit: LossLimit;
  /** The role in which PostgreSQL would start. `nothing`: there is no data directory. */
  readonly startsAs: 'primary' | 'standby' | 'nothing';
  readonly other: OtherServer;
  readonly state: SiteState;
  /** Which site each voter has last allowed to be the primary; undefined if the pair has no witnesses. */
  readonly reports: VoterReports | undefined;
  readonly gate: GateStatus;
  /**
   * `failover.failures`: the number of consecutive failed checks after which the second site is promoted. A node of a
   * region adds its position in the list `nodes` of global.yaml. So the nodes do not try to take over at the same time.
   */
  readonly limit: number;
  /**
   * True with `failover.automatic: false`: while the other site does not answer, this site starts to accept clients
   * only after `cfha confirm-off`.
   */
  readonly needsConfirmation?: boolean;
  /** `failover.rejoin`: a site becomes a standby again by itself, and either site takes over. */
  readonly rejoins?: boolean;
  /** Whether an administrator has paused this site. */
  readonly isPaused?: boolean;
  /** Whether the stopped server has crashed or failed to start. False if anybody has stopped it. */
  readonly hasCrashed?: boolean;
  /** True if `turn_off` has `restart_server`. */
  readonly staysStopped?: boolean;
  readonly isRewindInterrupted?: boolean;
  readonly isRejoinUnfinished?: boolean;
  /** Set if a switchover has stopped this primary, and no site has been seen as the primary since. */
  readonly isHandingOver?: boolean;
  /** Undefined if nothing tests the storage, as in a region. `limitSeconds`: `failover.storage_timeout`. */
  readonly storage?: (StorageCondition & { readonly limitSeconds: number }) | undefined;
  /** Whether the other site's primary has no lease, and nothing suggests that it still admits clients. */
  readonly isOtherShut?: boolean;
  /** Whether that has lasted for longer than a primary needs to get its lease. */
  readonly staysOtherShut?: boolean;
  /** The end of this standby's WAL. */
  readonly walEnd?: bigint | undefined;
  /** Undefined before PostgreSQL 17, and if the server does not answer. */
  readonly summarizer?: SummarizerStatus | undefined;
  /** Undefined if this site is a single server. */
  readonly region?: RegionFacts;
  /** Whether the other site is a region (a Pacemaker cluster), and not a single server. */
  readonly isOtherRegion?: boolean;
  readonly passfile: 'private' | 'missing' | 'open to others';
};

export type Step =
  | { readonly do: 'make gate' }
  | { readonly do: 'close gate'; readonly because: string }
  /** Opens PostgreSQL's port to clients without a time limit. Only a pair without witnesses has this step. */
  | { readonly do: 'open gate' }
  | { readonly do: 'end sessions' }
  /** Renews the lease, and opens PostgreSQL's port until the lease expires. */
  | { readonly do: 'renew lease'; readonly epoch: number }
  /**
   * Asks the voters for a new epoch, which makes this site the primary. If the voters refuse, the following steps are
   * not taken.
   */
  | { readonly do: 'acquire lease'; readonly epoch: number }
  | { readonly do: 'release lease'; readonly epoch: number }
  | { readonly do: 'save state'; readonly state: Partial<SiteState> }
  /** On a region, this step and the steps that start or stop the server act on all nodes, through Pacemaker. */
  | { readonly do: 'promote'; readonly loss: PossibleLoss }
  /**
   * Grants the Pacemaker ticket without which no node is promoted. Only a region that was the primary site last takes
   * this step.
   */
  | { readonly do: 'grant ticket' }
  | { readonly do: 'wait'; readonly ms: number }
  | { readonly do: 'start server' }
  | { readonly do: 'stop server' }
  /** Ends a single server without a write to its storage. */
  | { readonly do: 'kill server' }
  | { readonly do: 'start at boot'; readonly enabled: boolean };

export type LogLevel = 'DEBUG' | 'INFO' | 'WARNING' | 'ERROR';
export type LogLine = readonly [level: LogLevel, text: string];

/** The result of a rule: the steps to take, the lines to log, and the exit code of a job. */
export type Decision = { readonly exit: 0 | 1; readonly steps: readonly Step[]; readonly log: readonly LogLine[] };

export function createDecision(line: LogLine, ...steps: readonly Step[]): Decision {
  return { exit: 0, steps, log: [line] };
}

export function createRefusal(...log: readonly LogLine[]): Decision {
  return { exit: 1, steps: [], log };
}

export function planClientCutOff(because: string): readonly Step[] {
  return [{ do: 'close gate', because }, { do: 'end sessions' }];
}

/**
 * Whether this site's standby is promoted without an administrator. As with Red Hat's scripts, only the second site is
 * by default.
 */
export function takesOverByItself({
  site,
  rejoins,
  needsConfirmation,
}: Pick<Facts, 'site' | 'rejoins' | 'needsConfirmation'>): boolean {
  return needsConfirmation !== true && (site === 'second' || rejoins === true);
}

/** Whether the other site passes this standby's check. A primary that stays shut to its clients does not. */
export const passesCheck = ({ other, staysOtherShut }: Facts): boolean => other.answers && staysOtherShut !== true;

/** Returns the name of this server, or of this node of a region. */
export const getOwnHostName = ({ region, hosts, site }: Facts): string => region?.node ?? hosts[site];

export function getOtherHostName({ hosts, site }: Facts): string {
  return hosts[findOtherSite(site)];
}

/** Why a site whose server is in this state stops accepting clients. */
export const closingReasons: Readonly<Record<ServerState, string>> = {
  stopped: 'the local database is stopped',
  starting: 'the local database is starting or stopping',
  standby: 'the local database is a standby',
  hung: 'the local database does not answer',
  primary: 'the local database may no longer serve as the primary',
};
