// What the preflight knows about `postgres.source`, the existing database that a new region takes over. The source
// server is not trusted, so every answer is validated, and control characters in names and errors are replaced.
import * as z from 'zod';
import { parseJson } from '../../../lib/json.ts';
import { recordOf } from '../../../lib/record-schema.ts';

const toPrintable = (value: string): string => value.replaceAll(/\p{Cc}/gu, '?');
const text = z.string().transform(toPrintable);

/** A row of pg_collation. The columns collprovider and collversion exist since PostgreSQL 10. */
const collationRowSchema = z.object({
  collname: text,
  collcollate: text.nullish(),
  collprovider: text.optional(),
  collversion: text.nullish(),
});

const databaseAnswerSchema = z.object({
  /** The row of pg_database. The columns datlocprovider and datcollversion exist since PostgreSQL 15. */
  entry: z.object({
    datname: text,
    datcollate: text,
    datctype: text,
    datlocprovider: text.optional(),
    datcollversion: text.nullish(),
  }),
  extensions: z.array(text),
  /**
   * One of the glibc collations that initdb has created. Since PostgreSQL 13, this row shows which glibc version the
   * server had at the time of initdb.
   */
  initial: collationRowSchema.nullable(),
  /** The collations that indexes use, each with the number of these indexes and the names of the first ten. */
  collations: z.array(
    z.object({ entry: collationRowSchema, actual: text.nullable(), total: z.number(), indexes: z.array(text) }),
  ),
});

const settingAnswerSchema = z.object({ name: z.string(), value: z.string() });

export type SourceDatabase = z.infer<typeof databaseAnswerSchema>;

export const sourceFactsSchema = z.object({
  databases: z.array(databaseAnswerSchema).readonly(),
  /** Why a database, or the whole server, returned no answer. */
  errors: z.array(text).readonly(),
  /** The extensions of all databases. */
  extensions: z.array(text).readonly(),
  /** The settings of the configuration files, by their names in lower case. */
  settings: recordOf(z.string()),
  /** The version of glibc on the node that has asked; empty if that version is unknown. */
  glibc: text,
  /** For a source on the node itself, while its server runs. */
  localConnection: z.string().optional(),
  /** Whether the user can shut a running source down, and no standby would outlive it. */
  canBeStopped: z.boolean().optional(),
});
export type SourceFacts = z.infer<typeof sourceFactsSchema>;

/** The source's extensions that a node lacks, and all locales that the node has. */
export const nodeSourceSupportSchema = z.object({
  missingExtensions: z.array(z.string()).readonly(),
  locales: z.array(z.string()).readonly(),
});
export type NodeSourceSupport = z.infer<typeof nodeSourceSupportSchema>;

/** Returns the lines of an answer that are JSON of this shape. Other lines are warnings or errors of the server. */
export function parseRows<T>(shape: z.ZodType<T>, answer = ''): readonly T[] {
  return answer.split('\n').flatMap((line) => shape.safeParse(parseJson(line)).data ?? []);
}

/** `answers`: for each database, its description or an error. */
export function parseDatabases(answers: readonly string[], glibc = ''): SourceFacts {
  const parsed = answers.map((raw) => ({ raw, rows: parseRows(databaseAnswerSchema, raw) }));
  const databases = parsed.flatMap(({ rows }) => rows);
  return {
    databases,
    errors: parsed.filter(({ rows }) => rows.length === 0).map(({ raw }) => summarizeAnswer(raw)),
    extensions: [...new Set(databases.flatMap((one) => one.extensions))],
    settings: {},
    glibc,
  };
}

export const parseSettings = (answer: string): SourceFacts['settings'] =>
  Object.fromEntries(
    parseRows(settingAnswerSchema, answer).map(({ name, value }) => [toPrintable(name).toLowerCase(), value]),
  );

const summarizeAnswer = (answer: string): string =>
  toPrintable(answer.split('\n')[0] ?? '').slice(0, 300) || 'the server returned no answer';
