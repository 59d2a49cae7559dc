// The change that this process makes. A process runs one command: the command line opens the change, and ends it with
// the exit code. `lockNodes` adds nodes to the change, and `performChange` begins it after the consent.
import type { Argv } from '../host/processes/exec.ts';
import type { LockHolderStartResult, LockRefusal } from '../host/processes/long-running.ts';
import type { ChangeDetails, ChangeStep } from './entry.ts';

export type HoldingHosts = Readonly<{
  /** Starts a program that keeps running on a node, such as one that holds a lock. `signal` abandons it. */
  hold: (name: string, argv: Argv, signal?: AbortSignal) => Promise<LockHolderStartResult>;
}>;

export type NodeRefusal = LockRefusal & Readonly<{ node: string }>;

/** None of these functions throws: a record that cannot be written gives a warning, and prevents no change. */
export type CurrentChange = Readonly<{
  id: string;
  /** Locks the nodes until the change ends. Returns why not, and then locks none. */
  lock: (hosts: HoldingHosts, names: readonly string[]) => Promise<NodeRefusal | undefined>;
  /** For a change that has no node yet: adds those that answer, without a lock. */
  join: (hosts: HoldingHosts, names: readonly string[]) => Promise<void>;
  /** Returns the caller, once nodes are locked. */
  getLockOwner: () => string | undefined;
  /** Keeps a connection open for the outcome. */
  closeAtEnd: (close: () => Promise<void>) => void;
  /**
   * For an exclusive command on a node. Both describe the change that is in its way, if any; `claim` takes the lock.
   */
  findConflict?: () => Promise<string | undefined>;
  claim?: () => Promise<string | undefined>;
  /** Enters the change into the record of each locked node. The first summary stays. */
  begin: (summary: string) => Promise<void>;
  /** Tells all nodes what the command does now, without waiting for them. Begins the change, if necessary. */
  step: (step: ChangeStep) => void;
  /** Adds the given keys to the entry. Begins the change, if necessary. */
  describe: (details: ChangeDetails) => Promise<void>;
}>;

let current: CurrentChange | undefined;

/** Undefined in a command that changes no region, and in one that is a step of another change. */
export const getCurrentChange = (): CurrentChange | undefined => current;

export function setCurrentChange(change: CurrentChange | undefined): void {
  current = change;
}
