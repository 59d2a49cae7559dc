// Computes the progress of the initial copies.
import { getOwn } from '../../lib/own-property.ts';
import type { Table, TableState } from './facts.ts';

export type CopyFacts = {
  readonly states: Readonly<Record<string, TableState>>;
  /** The bytes copied so far, for each table whose copy is running. */
  readonly copiedBytes: Readonly<Record<string, number>>;
  /** How often the copy of a table has failed. PostgreSQL retries a failed copy by itself. */
  readonly errors: number;
};

export type CopyProgress = {
  readonly tables: number;
  readonly copiedTables: number;
  /** The number of tables in the state `r` (ready). The initial copy is complete when all tables are in that state. */
  readonly streamingTables: number;
  readonly bytes: number;
  readonly copiedBytes: number;
  readonly errors: number;
};

/**
 * The states of pg_subscription_rel in which the copy of a table's rows has finished. In `f` and `s`, the table still
 * catches up with the changes made during the copy.
 */
const copiedStates: readonly (TableState | undefined)[] = ['f', 's', 'r'];

export function computeCopyProgress(tables: readonly Table[], facts: CopyFacts): CopyProgress {
  const sizes = tables.filter(({ name }) => Object.hasOwn(facts.states, name));
  const isCopied = ({ name }: Table): boolean => copiedStates.includes(getOwn(facts.states, name));
  // COPY counts bytes of text, which may exceed the table's size on disk.
  const copied = sizes.map((table) =>
    isCopied(table) ? table.bytes : Math.min(table.bytes, getOwn(facts.copiedBytes, table.name) ?? 0),
  );
  return {
    tables: sizes.length,
    copiedTables: sizes.filter(isCopied).length,
    streamingTables: sizes.filter(({ name }) => getOwn(facts.states, name) === 'r').length,
    bytes: sumNumbers(sizes.map(({ bytes }) => bytes)),
    copiedBytes: sumNumbers(copied),
    errors: facts.errors,
  };
}

const sumNumbers = (all: readonly number[]): number => all.reduce((sum, one) => sum + one, 0);

/** Returns the sum of the copy progress of several regions. */
export function sumCopyProgress(all: readonly CopyProgress[]): CopyProgress {
  const sum = (key: keyof CopyProgress): number => sumNumbers(all.map((one) => one[key]));
  return {
    tables: sum('tables'),
    copiedTables: sum('copiedTables'),
    streamingTables: sum('streamingTables'),
    bytes: sum('bytes'),
    copiedBytes: sum('copiedBytes'),
    errors: sum('errors'),
  };
}

/**
 * Returns the remaining time of the copy in seconds; undefined if nothing was copied since `start`. `ms`: the time
 * since `start`.
 */
export function estimateSecondsLeft(
  { bytes, copiedBytes }: CopyProgress,
  start: CopyProgress,
  ms: number,
): number | undefined {
  const rate = (copiedBytes - start.copiedBytes) / ms;
  return rate > 0 ? Math.ceil((bytes - copiedBytes) / rate / 1000) : undefined;
}

/**
 * Returns how often a copy has started again since a table was last finished. `restarts`: that number at the time of
 * `before`.
 */
export function countRestarts(restarts: number, before: CopyProgress, now: CopyProgress): number {
  if (now.copiedTables > before.copiedTables) return 0;
  return now.errors > before.errors || now.copiedBytes < before.copiedBytes ? restarts + 1 : restarts;
}
