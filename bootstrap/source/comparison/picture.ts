// Reads what decides who can log in to a server. The queries work with PostgreSQL 9.2 and later, and need a superuser.
// A picture has password hashes, so it never leaves the node.
import * as z from 'zod';
import type { AccessRule } from '../../../region/access/access-file.ts';
import { parseRules, type AccessOrigin, type OldAccess } from '../access/old-access.ts';
import { selectRows, type Client } from '../copy/clients.ts';

const roleSchema = z.object({
  name: z.string(),
  password: z.string().nullable(),
  /** The groups of which the role is a direct member. */
  groups: z.array(z.string()).readonly(),
  login: z.boolean(),
  superuser: z.boolean(),
  createdb: z.boolean(),
  createrole: z.boolean(),
  replication: z.boolean(),
  connections: z.number(),
});

const databaseSchema = z.object({ name: z.string(), owner: z.string() });

export type Role = Readonly<z.infer<typeof roleSchema>>;

export type Catalog = Readonly<{
  roles: readonly Role[];
  /** Those that admit connections. */
  databases: readonly z.infer<typeof databaseSchema>[];
}>;

export type Picture = Catalog & Readonly<{ rules: readonly AccessRule[]; maps: readonly string[]; hasTls: boolean }>;

const rolesSql = `SELECT rolname AS name, rolpassword AS password, rolcanlogin AS login, rolsuper AS superuser, rolcreatedb AS createdb,
  rolcreaterole AS createrole, rolreplication AS replication, rolconnlimit AS connections,
  ARRAY(SELECT DISTINCT pg_get_userbyid(roleid)::text FROM pg_auth_members WHERE member = a.oid ORDER BY 1) AS groups
FROM pg_authid a ORDER BY rolname::text COLLATE "C"`;

const databasesSql = `SELECT datname AS name, pg_get_userbyid(datdba) AS owner FROM pg_database
WHERE datallowconn AND datconnlimit <> -2 ORDER BY datname::text COLLATE "C"`;

export async function readCatalog(client: Client): Promise<Catalog> {
  return {
    roles: await selectRows(client, 'postgres', roleSchema, rolesSql),
    databases: await selectRows(client, 'postgres', databaseSchema, databasesSql),
  };
}

export async function drawPicture(client: Client, { settings }: AccessOrigin, access: OldAccess): Promise<Picture> {
  const hasTls = settings['ssl'] === 'on';
  return { ...(await readCatalog(client)), rules: parseRules(access.rules), maps: access.maps, hasTls };
}
