// Parses the output of the scripts that inspect `postgres.source`, the existing database that a new region takes over.
// The source server is not trusted, so the parser validates every answer and replaces control characters in names and
// errors.
import * as z from 'zod';
import type { Result } from '../../../lib/host/processes/exec.ts';
import { parseJson } from '../../../lib/json.ts';
import { parseConfigText } from '../../../lib/postgres/settings/config-text.ts';
import { decodeBase64, parseScriptOutput } from '../../../lib/host/processes/script-output.ts';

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

export type SourceFacts = {
  readonly databases: readonly SourceDatabase[];
  /** Why a database, or the whole server, returned no answer. */
  readonly errors: readonly string[];
  /** The extensions of all databases. */
  readonly extensions: readonly string[];
  /** The settings of the configuration files, by their names in lower case. */
  readonly settings: Readonly<Record<string, string>>;
  /** The version of glibc on the node that ran the script; empty if that version is unknown. */
  readonly glibc: string;
};

/** The source's extensions that a node lacks, and all locales that the node has. */
export type NodeSourceSupport = { readonly missingExtensions: readonly string[]; readonly locales: readonly string[] };

/** Returns the lines of an answer that are JSON of this shape. Other lines are warnings or errors of the server. */
function parseRows<T>(shape: z.ZodType<T>, answer: string): readonly T[] {
  return answer.split('\n').flatMap((line) => shape.safeParse(parseJson(line)).data ?? []);
}

export function parseSourceFacts(result: Result): SourceFacts {
  const output = parseScriptOutput(result);
  const decode = (base64: string | undefined) => decodeBase64(base64) ?? '';
  const answers = output
    .all('database')
    .map((one) => ({ raw: decode(one), rows: parseRows(databaseAnswerSchema, decode(one)) }));
  const databases = answers.flatMap(({ rows }) => rows);
  const settings = [
    ...parseRows(settingAnswerSchema, decode(output.one('settings'))),
    ...parseConfigText(decode(output.one('files'))),
  ];
  const extensions = [...databases.flatMap((one) => one.extensions), ...output.all('extension').map(toPrintable)];
  return {
    databases,
    errors: answers.filter(({ rows }) => rows.length === 0).map(({ raw }) => summarizeAnswer(raw)),
    extensions: [...new Set(extensions)],
    settings: Object.fromEntries(settings.map(({ name, value }) => [toPrintable(name).toLowerCase(), value])),
    glibc: toPrintable(output.one('glibc') ?? ''),
  };
}

const summarizeAnswer = (answer: string): string =>
  toPrintable(answer.split('\n')[0] ?? '').slice(0, 300) || 'the server returned no answer';

export function parseNodeSourceSupport(result: Result): NodeSourceSupport {
  const output = parseScriptOutput(result);
  return { missingExtensions: output.all('no-extension'), locales: output.all('locale') };
}
