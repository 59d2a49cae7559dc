// The interface between a drill and the system under test. A region and a pair of sites each implement this interface.
import type { Hosts } from '../../lib/host/hosts.ts';
import type { WriteTargets } from '../client/writer.ts';
import type { DatabaseTarget } from '../client/session.ts';
import type { PhaseLogPatterns } from '../measure/phases.ts';
import type { DrillBaseline, DrillObservation, HostStates } from './drill.ts';
import type { DrillResult } from './result.ts';

/** A drill's access to the hosts, the database and the terminal. */
export type DrillContext = {
  readonly hosts: Hosts;
  /** Where the test client writes: the virtual IP of a region, or the addresses of both sites of a pair. */
  readonly writeTargets: WriteTargets;
  /** The connection parameters of each PostgreSQL server at its host's own address, by host name. */
  readonly ownTargets: Readonly<Record<string, DatabaseTarget>>;
  readonly log: (line: string) => void;
  readonly isInterrupted: () => boolean;
};

export type SystemUnderTest<Baseline extends DrillBaseline, State> = {
  /** The word for the system in messages. */
  readonly subject: 'region' | 'pair';
  readonly context: DrillContext;
  readonly observe: () => Promise<HostStates<State>>;
  /** Returns the reasons why the system is not healthy; an empty list if it is healthy. */
  readonly problems: (states: HostStates<State>, baseline: Baseline) => readonly string[];
  /** Returns the host that is the primary in these states; undefined if there is none. */
  readonly primaryIn: (states: HostStates<State>) => string | undefined;
  readonly rebooted: (now: HostStates<State>, before: HostStates<State>) => readonly string[];
  /** Returns the observation in one line, for the error message of a step. */
  readonly describe: (observation: DrillObservation<State>) => string;
  /**
   * Waits until the system is healthy. Returns the roles and settings for the next drill; after a timeout, the reason
   * why the system is not healthy.
   */
  readonly waitUntilHealthy: () => Promise<Baseline | string>;
  /** Makes the first site the primary again after a failover. Undefined for a region, which needs no failback. */
  readonly failback?: {
    /** Runs the next command of the failback, if one is due. */
    readonly proceed: (states: HostStates<State>, baseline: Baseline) => Promise<void>;
    readonly notes: (result: DrillResult, baseline: Baseline) => readonly string[];
  };
  /**
   * True for a pair of sites. A site that must not accept clients drops their packets, so a server that does not answer
   * counts as not writable.
   */
  readonly hasPacketFilters: boolean;
  /** The secrets that the scripts of steps contain. The error message of a step masks them. */
  readonly secrets: readonly string[];
  readonly journal: JournalSource;
  readonly limits: DrillLimits;
};

/** Selects the log lines that show the phases of a failover. */
export type JournalSource = {
  /** A regular expression for the names of the programs whose journal lines are read. */
  readonly services: string;
  readonly signs: PhaseLogPatterns;
  /** The ID of the virtual IP's resource; a pair of sites has none. */
  readonly vip: string | undefined;
};

export type DrillLimits = {
  /** The number of writes that must be acknowledged before a drill causes its first failure. */
  readonly firstWrites: number;
  /** The time limit of a script whose step does not set `seconds`. */
  readonly scriptSeconds: number;
  /** The time within which the system must be healthy after a drill. */
  readonly healthySeconds: number;
  /** The system counts as healthy only if the last write was acknowledged within this time. */
  readonly maxWriteGapMs: number;
};
