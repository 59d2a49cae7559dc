// A finding of the feed's checks, and the facts of a region that they judge.
import type { FeedSetup } from '../desired/setup.ts';
import type { RegionConnection, InitialCopyFacts, RegionFacts, RowClaim, Table } from '../facts.ts';
import type { FindingCode } from '../finding-codes.ts';

/** An error prevents creating the feed; a warning does not. */
export type Finding = {
  readonly level: 'error' | 'warning';
  readonly code: FindingCode;
  /** The server: `global` or `region 10`. */
  readonly where: string;
  readonly problem: string;
  readonly remedy: string;
};

/** A region of the feed file, with the facts that cfha has read about the region. */
export type InspectedRegion = {
  readonly number: number;
  /** The name of the subscription and of the slot. */
  readonly name: string;
  /** The publication that the subscription reads. */
  readonly publication: string;
  /** The role with which cfha logs in at the region. */
  readonly user: string;
  /** The role with which the global server logs in at the region. */
  readonly login: string;
  /** True if the password file has a password for `login`, or if the global server has its own password file. */
  readonly hasPassword: boolean;
  readonly filters: Readonly<Record<string, string>>;
  /** The claims of all regions of the feed file, including this one. */
  readonly claims: readonly RowClaim[];
  /** The names in `exclude_tables`, without those of the presets. */
  readonly excludedByName: readonly string[];
  /** True if an administrator has agreed to delete the region’s rows in the global database. */
  readonly mayReplace: boolean;
  readonly facts: RegionFacts;
  /**
   * The possible obstacles to the initial copy: existing rows in the global database, or a failing login. Only
   * `readTableChange` reads them.
   */
  readonly merge: InitialCopyFacts;
  /**
   * `wanted`: the connection that the feed file describes. `present`: the connection that the subscription uses; equal
   * to `wanted` if there is no subscription.
   */
  readonly links: { readonly wanted: RegionConnection; readonly present: RegionConnection };
  /** The tables that are replicated to the global database. */
  readonly tables: readonly Table[];
  readonly setup: FeedSetup;
};

export type FeedProblem = readonly [code: FindingCode, problem: string, remedy: string];

/** Returns a list with the given problem if the condition `holds` is false; otherwise an empty list. */
export const unless = (holds: boolean, ...problem: FeedProblem): readonly FeedProblem[] => (holds ? [] : [problem]);

export function formatFinding({ level, code, where, problem, remedy }: Finding): string {
  return `${level} ${code}: ${where}: ${problem}\n  To do: ${remedy}`;
}

/** Returns the names separated by commas. A list of more than eight names is shortened. */
export function formatNames(names: readonly string[]): string {
  return names.length > 8 ? `${names.slice(0, 7).join(', ')} and ${names.length - 7} more` : names.join(', ');
}

/** Returns a function that turns a problem into a `Finding` with this level, about the server `where`. */
export function createFindingConverter(level: Finding['level'], where: string) {
  return ([code, problem, remedy]: FeedProblem): Finding => ({ level, code, where, problem, remedy });
}
