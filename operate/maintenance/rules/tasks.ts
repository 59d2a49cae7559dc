// Chooses the indexes to rebuild and the tables to vacuum, by their measured bloat.
import { readSqlState } from '../../../lib/postgres/client/failure.ts';
import { quoteIdentifier } from '../../../lib/postgres/sql/quoting.ts';
import { formatSize } from '../../../lib/units/size.ts';

export type Relation = {
  readonly database: string;
  readonly schema: string;
  readonly name: string;
  readonly oid: number;
  readonly bytes: number;
  readonly rows: number;
};

export type TableFacts = Relation & {
  readonly deadRows: number;
  /** All are 0 without a TOAST table. */
  readonly toast: Readonly<Record<'bytes' | 'rows' | 'deadRows', number>>;
  /**
   * The table's effective autovacuum_vacuum_scale_factor: the fraction of dead rows at which autovacuum begins;
   * Infinity if autovacuum is off.
   */
  readonly autovacuumShare: number;
};

export type IndexFacts = Relation & {
  readonly table: string;
  /**
   * The bytes per row that a newly built index would have: measured after the last rebuild, or else estimated from the
   * column widths.
   */
  readonly freshBytesPerRow: number;
};

/** One VACUUM of a table, or one rebuild of an index. */
export type Task = Relation & {
  readonly action: 'vacuum' | 'reindex';
  readonly wastedBytes: number;
  readonly why: string;
};

/**
 * A table is vacuumed, or an index is rebuilt, if both its bloat ratio and its wasted bytes reach these limits.
 * `listed` applies to the tables in `maintenance.tables` and their indexes. `indexRatio`: an index's size divided by
 * its size after a rebuild. `deadShare`: the fraction of a table's rows that are dead.
 */
const bloatLimits = {
  listed: { indexRatio: 1.25, deadShare: 0.1, wastedBytes: 128 * 1024 },
  other: { indexRatio: 2, deadShare: 0.4, wastedBytes: 16 * 1024 ** 2 },
} as const;

/** The size of an empty B-tree: the metapage and the root page. */
export const emptyIndexBytes = 2 * 8192;

/** The sizes below which a relation cannot waste enough for a task. */
export const minRelationBytes = { listed: bloatLimits.listed.wastedBytes, other: bloatLimits.other.wastedBytes };

/** Returns one regular expression, for JavaScript and PostgreSQL, that matches the names in `maintenance.tables`. */
export const formatTablePatterns = (patterns: readonly string[]): string =>
  `^(${patterns.map(convertWildcards).join('|')})$`;

const convertWildcards = (pattern: string): string =>
  pattern.replaceAll(/[$()+.?[\\\]^{|}]/g, '\\$&').replaceAll(/\*+/g, '.*');

export const matchesTablePatterns = (table: string, patterns: readonly string[]): boolean =>
  new RegExp(formatTablePatterns(patterns)).test(table);

export type RelationFacts = { readonly tables: readonly TableFacts[]; readonly indexes: readonly IndexFacts[] };

/**
 * A table and its TOAST table are judged apart, because a few dead rows can hold most of the bytes. One VACUUM cleans
 * both.
 */
function planVacuum(facts: TableFacts, limit: Readonly<Record<'deadShare' | 'wastedBytes', number>>): Task[] {
  const { deadRows, toast, autovacuumShare: _, ...table } = facts;
  const parts = [
    { ...table, deadRows, what: 'rows' },
    { ...toast, what: 'TOAST rows' },
  ];
  const bloated = parts.flatMap((part) => {
    const share = part.deadRows / Math.max(1, part.rows + part.deadRows);
    const wastedBytes = Math.round(share * part.bytes);
    const why = `${Math.round(100 * share)} % of its ${part.what} are dead`;
    return share >= limit.deadShare && wastedBytes >= limit.wastedBytes ? [{ wastedBytes, why }] : [];
  });
  if (bloated.length === 0) return [];
  const wastedBytes = bloated.reduce((sum, part) => sum + part.wastedBytes, 0);
  const why = bloated.map((part) => part.why).join(', and ');
  return [{ ...table, bytes: table.bytes + toast.bytes, action: 'vacuum', wastedBytes, why }];
}

/**
 * Returns the tasks, smallest relation first. So a small, busy table such as a job queue does not wait for hours behind
 * a large table.
 */
export function planTasks({ tables, indexes }: RelationFacts, patterns: readonly string[]): readonly Task[] {
  const selectLimits = (table: string) => bloatLimits[matchesTablePatterns(table, patterns) ? 'listed' : 'other'];
  const vacuums = tables.flatMap((table) => planVacuum(table, selectLimits(table.name)));
  const rebuilds = indexes.flatMap(({ table, freshBytesPerRow, ...index }): Task[] => {
    const fresh = Math.round(emptyIndexBytes + index.rows * freshBytesPerRow);
    const limit = selectLimits(table);
    const wastedBytes = index.bytes - fresh;
    return index.bytes >= limit.indexRatio * fresh && wastedBytes >= limit.wastedBytes
      ? [{ ...index, action: 'reindex', wastedBytes, why: `a new index would have ${formatSize(fresh)}` }]
      : [];
  });
  return [...vacuums, ...rebuilds].toSorted((a, b) => a.bytes - b.bytes);
}

export const quoteRelation = ({ schema, name }: Pick<Relation, 'schema' | 'name'>): string =>
  `${quoteIdentifier(schema)}.${quoteIdentifier(name)}`;

/**
 * Returns the task's statement, which blocks no reader or writer. `truncate false` is needed because VACUUM's
 * truncation of the table would block clients, even on the standbys.
 */
export function formatTaskSql(task: Task): string {
  return `${task.action === 'reindex' ? 'reindex index concurrently' : 'vacuum (analyze, truncate false)'} ${quoteRelation(task)}`;
}

export const formatTaskName = ({ action, database, schema, name }: Task): string =>
  `${action} ${database}.${schema}.${name}`;

/** undefined_function, undefined_table and undefined_object. */
const unknownNameSqlStates: readonly unknown[] = ['42883', '42P01', '42704'];

/**
 * Returns the remedy if an index function has failed to find a name; undefined for any other error. Tasks run with an
 * empty search_path, so that they call no object that another role has put in the way.
 */
export function findSearchPathRemedy(error: unknown): string | undefined {
  if (!unknownNameSqlStates.includes(readSqlState(error))) return undefined;
  const context = error instanceof Error && 'where' in error ? String(error.where) : '';
  const [name] = /(?<=function )(".+?"(?= |$)|.+?\))/m.exec(context) ?? [];
  return (
    name &&
    `Maintenance runs with an empty search_path, so name the schemas that the function needs: ALTER FUNCTION ${name} SET search_path = public, pg_temp`
  );
}
