// What unasked work on a primary remembers: the relation under way, and those whose statement has ended badly. The note
// is the comment of a built-in tablespace. So it reaches every standby with the WAL, and no database, dump or
// publication has it. Pure.
import * as z from 'zod';
import { parseJson } from '../../json.ts';
import { quoteLiteral } from '../sql/quoting.ts';

const tableSchema = z.object({
  databaseOid: z.int(),
  database: z.string(),
  oid: z.int(),
  name: z.string(),
  command: z.enum(['analyze', 'vacuum', 'reindex']),
});

/** `error`: undefined if the server has ended during the statement. */
export const skippedTableSchema = tableSchema.extend({ error: z.string().optional() });

const noteSchema = z.object({
  /** `interruptions`: how many earlier statements for this table have ended together with their server. */
  started: tableSchema.extend({ interruptions: z.int() }).optional(),
  skipped: z.array(skippedTableSchema),
});

export type NotedTable = z.infer<typeof tableSchema>;
export type SkippedTable = z.infer<typeof skippedTableSchema>;
export type Note = z.infer<typeof noteSchema>;

/** Each kind of work has one writer, and its own note. */
const tablespaces = {
  counters: { name: 'pg_global', oid: 1664 },
  maintenance: { name: 'pg_default', oid: 1663 },
} as const;

export const workSchema = z.enum(['counters', 'maintenance']);
export type Work = z.infer<typeof workSchema>;

export const formatNoteQuery = (work: Work): string => `shobj_description(${tablespaces[work].oid}, 'pg_tablespace')`;
const formatCommentSql = (work: Work, value: string): string =>
  `comment on tablespace ${tablespaces[work].name} is ${value}`;
export const formatClearingSql = (work: Work): string => formatCommentSql(work, 'null');

/** Returns undefined for a comment that someone else has written. */
export function parseNote(work: Work, comment: string | null): Note | undefined {
  if (comment === null) return { skipped: [] };
  const prefix = `cfha ${work} `;
  return comment.startsWith(prefix) ? noteSchema.safeParse(parseJson(comment.slice(prefix.length))).data : undefined;
}

/** The text is ASCII, because databases of any encoding share that catalog. */
export function formatNoteSql(work: Work, note: Note): string {
  if (note.started === undefined && note.skipped.length === 0) return formatClearingSql(work);
  const escape = (sign: string): string => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return formatCommentSql(work, quoteLiteral(`cfha ${work} ${JSON.stringify(note).replaceAll(/[^ -~]/g, escape)}`));
}

export const isSameTable = (a: TableKey, b: TableKey | undefined): boolean =>
  a.databaseOid === b?.databaseOid && a.oid === b.oid;

export function describeSkippedTable({ name, database, command, error }: SkippedTable): string {
  const cause = error === undefined ? 'the server has ended during the last one' : `the last one has failed: ${error}`;
  return `cfha runs no ${command.toUpperCase()} of ${name} in ${database}, because ${cause}`;
}

const maxCrashes = 2;
const maxSkipped = 20;

/**
 * True if no further table may be tried. A faulty extension would crash the server once for each table that uses it.
 */
export const isHalted = (skipped: readonly SkippedTable[]): boolean =>
  skipped.length >= maxSkipped || skipped.filter(({ error }) => error === undefined).length >= maxCrashes;

/**
 * A session that uses temporary objects can remove the evidence of a crash, so orderly ends do not count as harmless
 * for ever.
 */
const maxInterruptions = 3;

export const tableKeySchema = tableSchema.pick({ databaseOid: true, oid: true });
export type TableKey = z.infer<typeof tableKeySchema>;

/**
 * Judges the statement that an earlier pass has left unfinished. `hasCrashed`: that pass's session had no orderly end.
 * `culprits`: the tables whose own process was seen to crash; undefined if the work cannot see that. Any other table may
 * have met a crash by chance, and so gets a second attempt.
 */
export function settleNote(note: Note, hasCrashed: boolean, culprits?: readonly TableKey[]): Note {
  if (note.started === undefined) return note;
  const { interruptions, ...table } = note.started;
  const isGuilty = hasCrashed && (interruptions > 0 || (culprits?.some((one) => isSameTable(table, one)) ?? true));
  return isGuilty || interruptions + 1 >= maxInterruptions ? { skipped: [...note.skipped, table] } : note;
}
