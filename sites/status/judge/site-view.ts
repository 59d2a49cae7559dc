// What one host reports about the pair. Pure.
import type { SiteRole } from '../../../lib/pacemaker/cib/site-role.ts';
import type { StatusExitCode } from '../../../status/report/region-status.ts';
import type { PortReachability } from '../../rules/advice/next-action.ts';
import type { GateStatus, ServerState } from '../../rules/facts.ts';
import type { PairPromises } from '../../rules/pair-promises.ts';
import type { RetentionStatus } from '../../wal-retention/policy.ts';
import type { SiteEvidence } from './evidence.ts';

/**
 * `lossSeconds`: at most the commits of this time were lost; null if unknown. `lossBytes`: at least this much WAL was
 * lost.
 */
export type Promotion = {
  readonly at: string;
  readonly lossSeconds: number | null;
  readonly lossBytes: number;
  /** The logical slots of the former primary that this site lacked. */
  readonly lostSlots?: readonly string[];
};

export type SiteView = {
  readonly here: {
    readonly host: string;
    readonly site: string;
    /**
     * Only on a node of a region, where `host` is the node's name. `role` is missing if Pacemaker was not asked or does
     * not answer.
     */
    readonly region?: { readonly name: string; readonly role?: SiteRole };
    readonly server: ServerState;
    readonly gate: GateStatus;
    readonly timeline?: number | undefined;
    readonly position?: string | undefined;
    readonly epoch: number;
  };
  readonly there: {
    readonly host: string;
    readonly server: string;
    readonly timeline?: number;
    readonly position?: string | undefined;
  };
  readonly lag?: { readonly bytes: string | undefined; readonly seconds?: number | undefined };
  readonly witnesses?: {
    readonly answer: number;
    readonly of: number;
    readonly needed: number;
    readonly epoch: number;
    /** The addresses of the witnesses that do not answer. */
    readonly silent?: readonly string[];
  };
  /**
   * Only in a pair with witnesses. `holder`: the host with a valid lease. `ownVoter`: whether this site's voter
   * answers.
   */
  readonly lease?: { readonly holder: string | null; readonly ownVoter: boolean };
  /** Whether the failover service runs. `cron`: this site has a cron job instead of the service `cfha sites watch`. */
  readonly watch?: 'runs' | 'stopped' | 'cron';
  /** Whether the service that keeps the barrier works. */
  readonly guard?: 'runs' | 'stopped';
  /** The last promotion on this host, while its site is the primary. */
  readonly promotion?: Promotion;
  /** Only in a pair without witnesses. */
  readonly promises?: PairPromises;
  /** How many witnesses tried to connect to this site's PostgreSQL port, and how many reached it. */
  readonly outside?: PortReachability;
  /** The WAL that this site retains so that the other site can be rewound. */
  readonly kept?: RetentionStatus;
  /**
   * The repairs that the last inspection of the WAL archives has recommended. These findings do not change the exit
   * code.
   */
  readonly archive?: readonly string[];
  /** Where clients can write: on this host, on another node of this region, on the other site, or nowhere. */
  readonly writable: 'here' | 'in this region' | 'there, if its gate is open' | 'nowhere';
  readonly todo: string;
  /** Missing in the reports of cfha 1.1.0 and before. */
  readonly evidence?: SiteEvidence | undefined;
  readonly code?: StatusExitCode;
};

/** The status that a host has reported, or in `silent` why there is none. A region has one report for each node. */
export type ReportOf<Status> = { readonly host: string; readonly region?: string } & (
  { readonly status: Status } | { readonly silent: string }
);
