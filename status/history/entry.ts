// One entry of a region's history.
import type { Loss } from './loss.ts';

/**
 * The milestones of a change of the primary. `last write`: the last commit that the new primary had replayed.
 * `noticed`: the first log line about the change. `stopping`: the former primary is about to stop PostgreSQL.
 * `membership`: the cluster has declared the former primary lost. `address`: the virtual IP has started on the new
 * primary.
 */
export type PhaseName =
  'last write' | 'noticed' | 'stopping' | 'membership' | 'fenced' | 'demoted' | 'promoted' | 'address';

/** `tookMs`: the time since the previous phase; 0 for the first phase. */
export type Phase = { readonly phase: PhaseName; readonly atMs: number; readonly tookMs: number };

export type HistoryEntry = {
  /**
   * `restart`: the same node was promoted again. `start`: the region was down, or the logs have no earlier primary.
   * `refusal`: the agent has refused to start or promote PostgreSQL.
   */
  readonly kind: 'failover' | 'switchover' | 'restart' | 'start' | 'fencing' | 'rejoin' | 'refusal';
  readonly atMs: number;
  /**
   * The node that the entry is about: the promoted, fenced or rejoined node, or the node whose agent refused an action.
   */
  readonly node: string;
  /** The primary before a failover or a switchover. */
  readonly from?: string | undefined;
  readonly cause: string;
  /** The code of the agent's message, such as `DIVERGED`; set only for the kinds `rejoin` and `refusal`. */
  readonly code?: string | undefined;
  /** The node that was promoted right after this one had refused for lack of WAL. Nothing was to decide then. */
  readonly winner?: string | undefined;
  /**
   * Who started the event: `Pacemaker`, `the agent`, a fencing client, an administrator, such as `anna on db1`, or
   * `unknown`.
   */
  readonly by: string;
  /** The node that has carried out a fencing. */
  readonly executor?: string;
  /** True if the former primary has lost its role without a failure. */
  readonly isPlanned?: boolean;
  readonly phases: readonly Phase[];
  readonly loss?: Loss | undefined;
};

export const automaticInitiator = 'Pacemaker';

/**
 * A message or a failed fencing that repeats within this time belongs to the same entry. A message still gets a new
 * entry if any node was promoted in between, or if the message's node has streamed in between.
 */
export const repetitionWindowMs = 600_000;
