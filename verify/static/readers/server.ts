// Asks the PostgreSQL server of a node, as the service user.
import { z } from 'zod';
import { readTextIfSmall } from '../../../lib/host/files/bounded-read.ts';
import type { User } from '../../../lib/host/identity.ts';
import { isPidInUse } from '../../../lib/host/processes/processes.ts';
import { parseJson } from '../../../lib/json.ts';
import { limits } from '../../../lib/limits.ts';
import { findPassword } from '../../../lib/postgres/client/passfile.ts';
import { query, type ConnectionTarget } from '../../../lib/postgres/client/session.ts';
import { parsePidFile } from '../../../lib/postgres/server/pidfile.ts';
import { listOf, textsSchema, valuesSchema } from './programs.ts';
import { certificatePathQuery, collationQueries, databasesQuery, serverFactsQuery } from './server-queries.ts';

export const serverFactsSchema = z.object({
  standby: z.boolean(),
  settings: valuesSchema,
  /** Changed settings that need a restart. */
  pendingRestart: textsSchema,
  /** Invalid lines of the configuration files. */
  fileErrors: textsSchema,
  /**
   * The lines of other configuration files that override a setting that the resource agent controls, each as
   * `NAME in FILE line N`.
   */
  outranking: textsSchema,
  replayPaused: z.boolean(),
  /** Bytes of WAL that a standby has received and not replayed; undefined on a primary. */
  behindBytes: z.number().optional(),
  streaming: z.boolean(),
  databaseBytes: z.number(),
  systemId: z.string(),
  timeline: z.number(),
  checksums: z.boolean(),
  /** `synced` is true if the standby synchronises the slot from the primary (PostgreSQL 17). */
  slots: listOf(
    z.object({ name: z.string(), active: z.boolean(), walStatus: z.string(), synced: z.boolean().optional() }),
  ),
  /** Absolute paths of the tablespace directories. */
  tablespaces: textsSchema,
  /** Login roles with an md5 hash, and lines of pg_hba.conf for other hosts with the methods md5, password or trust. */
  passwords: z.object({ roles: textsSchema, lines: listOf(z.object({ line: z.string(), method: z.string() })) }),
  archiver: z.object({
    last: z.string(),
    failed: z.number(),
    failing: z.boolean(),
    stalledSeconds: z.number().nullish(),
  }),
});

export type ServerFacts = z.infer<typeof serverFactsSchema>;

/**
 * A collation whose version has changed. The indexes were built with the version `recorded`, and this node's library
 * has `actual`. Without `collation`, it is the default collation of the database.
 */
export const collationDifferenceSchema = z.object({
  database: z.string(),
  collation: z.string().optional(),
  recorded: z.string(),
  actual: z.string().nullable(),
});

export type CollationDifference = z.infer<typeof collationDifferenceSchema>;

type LocalServer = Readonly<{ pgdata: string; port: number; socket?: string | undefined }>;

/** Returns the login that psql would make for this user; undefined if no server runs. */
export function findServerLogin({ pgdata, port, socket }: LocalServer, user: User): ConnectionTarget | undefined {
  const read = (file: string) => readTextIfSmall(file, limits.configFile.max) ?? '';
  const pidFile = parsePidFile(read(`${pgdata}/postmaster.pid`));
  if (pidFile === undefined || !isPidInUse(pidFile.pid)) return undefined;
  const host = [socket, pidFile.socketDirectory].find(Boolean) ?? '/var/run/postgresql';
  const login = { user: user.name, database: 'postgres' };
  const passfile = read(`${user.home}/.pgpass`);
  const [password] = [host, 'localhost'].flatMap(
    (one) => findPassword(passfile, { ...login, host: one, port: String(port) }) ?? [],
  );
  return {
    ...login,
    host,
    port,
    password,
    passwords: 'password',
    application: 'cfha verify',
    as: user,
    owner: true,
    settings: { default_transaction_read_only: undefined }, // a check reads the server's own value
    timeoutMs: 20_000,
    maxBytes: 1024 * 1024,
  };
}

/** Returns the value of each statement, up to the first that fails. */
export async function queryValues(target: ConnectionTarget, statements: readonly string[]): Promise<unknown[]> {
  const answers = await query(target, (done) => statements[done.length]);
  return answers
    .flatMap((answer) => ('rows' in answer ? [answer.rows[0]?.['value']] : []))
    .map((value) => (typeof value === 'string' ? parseJson(value) : undefined));
}

type ServerAnswers = Readonly<{
  server: ServerFacts | undefined;
  certificateFile: string | undefined;
  collations: readonly CollationDifference[];
}>;

/** `major`: the version of the installed programs. */
export async function readServer(target: ConnectionTarget, major: number): Promise<ServerAnswers> {
  const [file, names, facts] = await queryValues(target, [certificatePathQuery, databasesQuery, serverFactsQuery]);
  const statements = major < 15 ? collationQueries.slice(0, 1) : collationQueries;
  const collations: CollationDifference[] = [];
  // Every database has its own catalogue of collations. One session at a time leaves the others to the clients.
  for (const hex of textsSchema.safeParse(names).data?.slice(0, 50) ?? []) {
    const storedName = Buffer.from(hex, 'hex');
    const database = { ...target, database: storedName.toString(), storedName, timeoutMs: 5000 };
    collations.push(...(await readCollations(database, statements)));
  }
  return {
    server: serverFactsSchema.safeParse(facts).data,
    certificateFile: z.string().max(1000).safeParse(file).data,
    collations,
  };
}

/** A statement fails if a locale is missing, which must not hide what the next one finds. */
async function readCollations(target: ConnectionTarget, statements: readonly string[]): Promise<CollationDifference[]> {
  if (statements.length === 0) return [];
  const values = await queryValues(target, statements);
  const found = values.flatMap((value) => listOf(collationDifferenceSchema).safeParse(value).data ?? []);
  return [...found, ...(await readCollations(target, statements.slice(values.length + 1)))];
}
