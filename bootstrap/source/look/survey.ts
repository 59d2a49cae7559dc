// Asks an existing database server for its version, its databases and its access rules. Changes nothing.
import * as z from 'zod';
import { getOwnIdentity } from '../../../lib/host/identity.ts';
import { translateSslMode, query } from '../../../lib/postgres/client/session.ts';
import type { Row } from '../../../lib/postgres/client/session.ts';

export type SourceServer = Readonly<{ address: string; port: number; user: string; sslmode?: string }>;

/** The server's own search_path could lead to functions of its other users. */
const statements = [
  'SET search_path = pg_catalog',
  `SELECT current_setting('server_version_num')::integer / 10000 AS major, rolsuper AS "isSuperuser" FROM pg_roles WHERE rolname = session_user`,
  `SELECT datname AS name, rolname AS owner, rolcanlogin AS "mayLogIn" FROM pg_database JOIN pg_roles r ON r.oid = datdba
    WHERE datallowconn AND NOT datistemplate AND datname <> 'postgres' ORDER BY datname`,
];

/** Only for a superuser. The view of the rules exists since version 10. */
const md5RolesSql = "SELECT rolname AS name FROM pg_authid WHERE rolcanlogin AND rolpassword ~ '^md5' ORDER BY 1";
const rulesSql = `SELECT concat_ws(' ', type, array_to_string(database, ','), array_to_string(user_name, ','), address || coalesce('/' || netmask, ''), auth_method) AS name
  FROM pg_hba_file_rules WHERE type IS NOT NULL`;

function selectStatement(answers: readonly (readonly Row[])[]): string | undefined {
  const { major, isSuperuser } = answers[1]?.[0] ?? {};
  const further = isSuperuser === true ? [md5RolesSql, ...(Number(major) >= 10 ? [rulesSql] : [])] : [];
  return [...statements, ...further][answers.length];
}

const names = z.array(z.object({ name: z.string() }).transform(({ name }) => name)).optional();

const answersSchema = z
  .tuple([
    z.unknown(),
    z.tuple([z.object({ major: z.number(), isSuperuser: z.boolean() })]),
    z.array(z.object({ name: z.string(), owner: z.string(), mayLogIn: z.boolean() })),
    names,
    names,
  ])
  .transform(([, [server], databases, md5Roles = [], rules = []]) => ({ ...server, databases, md5Roles, rules }));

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
  const results = await query(target, selectStatement);
  const last = results.at(-1);
  if (last !== undefined && 'failure' in last) return { problem: last.failure.message };
  const rows = results.map((result) => ('rows' in result ? result.rows : []));
  return answersSchema.safeParse(rows).data ?? { problem: 'its answer is invalid' };
}
