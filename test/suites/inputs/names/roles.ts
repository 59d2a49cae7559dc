// Roles, databases and tables with names that every object of JavaScript inherits.
import { formatPublicationSql } from '../../../../feed/rules/publication.ts';
import { expectEqual } from '../../../harness/bootstrap/goals.ts';
import { asSuperuser, create, drift, reach, type Server } from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';

const withoutPasswordSql =
  "SELECT count(*) FROM pg_authid WHERE rolname IN ('constructor', '__proto__') AND rolpassword IS NULL";

async function keepRolesWithoutPassword(server: Server): Promise<void> {
  const context = await create(server, {
    roles: [{ name: 'constructor' }, { name: '__proto__' }],
    databases: [{ name: 'toString', owner: 'constructor' }],
  });
  expectEqual(await asSuperuser(server, withoutPasswordSql), '2\n', 'the new roles without a password');
  await asSuperuser(
    server,
    "ALTER ROLE constructor PASSWORD 'function Object() { [native code] }'; ALTER ROLE __proto__ PASSWORD '[object Object]'",
  );
  const exposed = ['constructor', '__proto__'].map((role) => `role ${role} has a publicly known password`);
  expectEqual(await drift(context), exposed, 'the drift');
  await asSuperuser(server, "ALTER ROLE __proto__ PASSWORD 'chosen by hand'");
  await reach(context);
  expectEqual(await asSuperuser(server, withoutPasswordSql), '1\n', 'the repaired roles');
}

async function publishTable(server: Server): Promise<void> {
  await create(server);
  const selection = { name: 'miq', tables: new Map([['constructor', {}]]) };
  await asSuperuser(server, `CREATE TABLE constructor (); ${formatPublicationSql(selection)}`);
  expectEqual(await asSuperuser(server, 'SELECT tablename FROM pg_publication_tables'), 'constructor\n', 'the tables');
}

export const roleNameCases: readonly Case<Server>[] = [
  { name: 'names: a table named constructor is published', level: 'full', play: publishTable },
  {
    name: 'names: a role named constructor gets no password, and loses the publicly known one',
    level: 'full',
    labels: ['security'],
    play: keepRolesWithoutPassword,
  },
];
