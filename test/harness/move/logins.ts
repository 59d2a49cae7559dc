// Tries logins as clients would, each from an address of its own.
import { Socket } from 'node:net';
import pg from 'pg';

export type Login = Readonly<{
  user: string;
  password: string;
  database: string;
  from: string;
  /** `true`: with TLS. With a certificate and its key, the client shows them. */
  tls: boolean | Readonly<{ cert: string; key: string }>;
}>;

export const describeLogin = ({ user, database, from, tls }: Login): string =>
  `${user} to ${database} from ${from}${tls === false ? '' : ' with TLS'}`;

class BoundSocket extends Socket {
  from = '';

  override connect(...[port, host]: unknown[]): this {
    return super.connect({ port: Number(port), host: String(host), localAddress: this.from });
  }
}

/** Returns the answer to `sql`; undefined if the server refuses the login. */
export async function tryLogin(server: Readonly<{ host: string; port: number }>, login: Login, sql = 'SELECT 1') {
  const { user, password, database, from, tls } = login;
  const ssl = tls !== false && { rejectUnauthorized: false, ...(tls === true ? {} : tls) };
  const stream = () => Object.assign(new BoundSocket(), { from });
  const client = new pg.Client({ ...server, user, password, database, ssl, stream });
  try {
    await client.connect();
    return JSON.stringify((await client.query(sql)).rows);
  } catch (error) {
    if (error instanceof pg.DatabaseError && error.severity === 'FATAL') return undefined;
    throw error;
  } finally {
    await client.end();
  }
}

// As a program: reads the host, the logins and the statement as JSON, and prints the answers.
if (import.meta.main) {
  const { host, logins, sql } = JSON.parse(process.argv[2] ?? '') as { host: string; logins: Login[]; sql: string };
  for (const login of logins)
    process.stdout.write(
      `${describeLogin(login)}: ${(await tryLogin({ host, port: 5432 }, login, sql)) ?? 'refused'}\n`,
    );
}
