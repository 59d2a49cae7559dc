// Finds the collations that sort on this node as they did when the old server built its indexes. All others are
// tested (repair.ts). The result is a file in the copy, because a cutover knows it before the downtime.
import * as z from 'zod';
import { readText } from '../../../lib/host/files/disk.ts';
import { removeFile } from '../../../lib/host/files/tree.ts';
import type { Result } from '../../../lib/host/processes/exec.ts';
import { parseJson } from '../../../lib/json.ts';
import { trySql, type Client } from '../copy/clients.ts';
import { writePrivateFile } from '../copy/programs.ts';
import type { Clients } from '../copy/server-copy.ts';
import { hasSameLibrary } from '../findings/collations.ts';
import type { SourceFacts } from '../look/source-facts.ts';
import { describeDatabases } from '../look/source-reader.ts';

const settledSchema = z.object({
  /** Each with its database. */
  collations: z.array(z.tuple([z.string(), z.string()]).readonly()).readonly(),
  /** Whether all collations are among them, and all recorded versions are this node's. */
  isComplete: z.boolean(),
});

export type Settled = z.infer<typeof settledSchema>;

const locateSettled = (data: string): string => `${data}/cfha-collations.json`;

export function saveSettled(data: string, settled: Settled): void {
  writePrivateFile(locateSettled(data), [JSON.stringify(settled)]);
}

/** Without the file, no collation is known to sort as before. */
export function readSettled(data: string): Settled {
  return (
    settledSchema.safeParse(parseJson(readText(locateSettled(data)) ?? '')).data ?? {
      collations: [],
      isComplete: false,
    }
  );
}

export const forgetSettled = (data: string): void => removeFile(locateSettled(data));

/** `isResorted`: whether a trial has shown another order, whatever the versions say. */
export function settleByVersion(
  { databases, errors, glibc }: SourceFacts,
  isResorted: (database: string, collation: string) => boolean = () => false,
): Settled {
  const all = databases.flatMap((database) =>
    database.collations.map((used) => {
      const names = [database.entry.datname, used.entry.collname] as const;
      return { names, isSettled: hasSameLibrary(database, used, glibc) && !isResorted(...names) };
    }),
  );
  // The version of a database without such an index is only recorded. ICU's cannot be told from here.
  const isRecorded = databases.every(
    ({ entry }) => [null, undefined, glibc].includes(entry.datcollversion) || entry.datlocprovider !== 'c',
  );
  return {
    collations: all.filter(({ isSettled }) => isSettled).map(({ names }) => names),
    isComplete: errors.length === 0 && isRecorded && all.every(({ isSettled }) => isSettled),
  };
}

// Sorts pairs of ASCII characters, and in UTF-8 single characters of the common scripts and a sample of the rest.
const wordsSql = `SELECT chr(a) || chr(b) FROM generate_series(32, 126) a, generate_series(32, 126) b
  UNION ALL SELECT 'a' || chr(a) || b FROM generate_series(32, 126) a, (VALUES ('1'), ('a'), ('B')) ends (b)
  UNION ALL SELECT chr(n) FROM generate_series(160, CASE getdatabaseencoding() WHEN 'UTF8' THEN 129999 ELSE 0 END) n
    WHERE (n < 2400 OR n % 97 = 0) AND n NOT BETWEEN 55296 AND 57343`;

const orderSql = `SELECT format($$SELECT md5(string_agg(word, ' ' ORDER BY word COLLATE %s, word COLLATE "C")) FROM (%s) words (word)$$,
  collnamespace::regnamespace || '.' || quote_ident(collname), $words$${wordsSql}$words$)
FROM pg_collation WHERE collname = :'name' AND collencoding IN (-1, pg_char_to_encoding(getdatabaseencoding())) ORDER BY oid \\gexec`;

/** Two libraries of one version may sort differently, and PostgreSQL records no version for C.UTF-8. */
async function listResorted({ source, copy }: Clients, { databases }: SourceFacts): Promise<ReadonlySet<string>> {
  const resorted = new Set<string>();
  for (const { entry, collations } of databases)
    for (const {
      entry: { collname: name },
    } of collations) {
      const sort = (client: Client): Promise<Result> => trySql(client, entry.datname, orderSql, { name });
      const [before, after] = await Promise.all([sort(source), sort(copy)]);
      if (before.code !== 0 || after.code !== 0 || before.stdout !== after.stdout)
        resorted.add(JSON.stringify([entry.datname, name]));
    }
  return resorted;
}

/** `copy` may be a standby. `source`: the old server, if a superuser can ask it. */
export async function settleCollations(copy: Client, version: number, source: Client | undefined): Promise<Settled> {
  const facts = await describeDatabases(copy, { regionVersion: version });
  const resorted = source === undefined ? new Set<string>() : await listResorted({ source, copy }, facts);
  return settleByVersion(facts, (...names) => resorted.has(JSON.stringify(names)));
}
