// The change that this process makes. A process runs one command: the command line opens the change, and ends it with the exit code.
// `lockNodes` adds nodes to the change, and `performChange` begins it after the consent.
import type { ChangeDetails, ChangeStep } from './entry.ts';

/** None of these functions throws: a record that cannot be written gives a warning, and prevents no change. */
export type CurrentChange = Readonly<{
  id: string;
  /** Enters the change into the record of each locked node. A second call does nothing. */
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
