// Asks an existing database server for its version and its applications. Changes nothing.
import * as z from 'zod';
import { loginRowsSql } from './logins-sql.ts';
import { getOwnIdentity } from '../../../lib/host/identity.ts';
import { isAddress, isLoopback } from '../../../lib/host/network/address.ts';
import { translateSslMode, query } from '../../../lib/postgres/client/session.ts';

export type SourceServer = Readonly<{ address: string; port: number; user: string; sslmode?: string }>;

/** The server's own search_path could lead to functions of its other users. */
const statements = [
  'SET search_path = pg_catalog',
  `SELECT current_setting('server_version_num')::integer / 10000 AS major, rolsuper AS "isSuperuser" FROM pg_roles WHERE rolname = session_user`,
  `SELECT datname AS name, rolname AS owner, rolcanlogin AS "mayLogIn" FROM pg_database JOIN pg_roles r ON r.oid = datdba
    WHERE datallowconn AND NOT datistemplate AND datname <> 'postgres' ORDER BY datname`,
  `SELECT usename AS role, datname AS database, host(client_addr) AS address FROM (${loginRowsSql}) logins ORDER BY 2, 1, 3`,
];

const remoteAddress = z
  .string()
  .nullable()
  .transform((text) => (text !== null && isAddress(text) && !isLoopback(text) ? text : undefined));

const answersSchema = z
  .tuple([
    z.unknown(),
    z.tuple([z.object({ major: z.number(), isSuperuser: z.boolean() })]),
    z.array(z.object({ name: z.string(), owner: z.string(), mayLogIn: z.boolean() })),
    z.array(z.object({ role: z.string(), database: z.string(), address: remoteAddress })),
  ])
  .transform(([, [server], databases, logins]) => ({ ...server, databases, logins }));

export type SourceSurvey = Readonly<z.infer<typeof answersSchema>>;

export async function surveySource(
  { address: host, port, user, sslmode = 'require' }: SourceServer,
  password: string | undefined,
): Promise<SourceSurvey | { problem: string }> {
  // A server of version 9 knows neither SCRAM nor cfha's usual settings.
  const forOldServers = { passwords: 'md5', settings: 'of the server' } as const;
  const session = {
    application: 'cfha',
    as: getOwnIdentity(),
    ...translateSslMode(sslmode),
    connectMs: 5000,
    timeoutMs: 30_000,
  };
  const target = { host, port, user, password, database: 'postgres', ...forOldServers, ...session };
  const results = await query(target, ({ length }) => statements[length]);
  const last = results.at(-1);
  if (last !== undefined && 'failure' in last) return { problem: last.failure.message };
  const rows = results.map((result) => ('rows' in result ? result.rows : []));
  return answersSchema.safeParse(rows).data ?? { problem: 'its answer is invalid' };
}
