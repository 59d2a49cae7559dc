// Declares which names of roles and databases the region file accepts. Accepted names need no escaping inside quotes in
// SQL, and no quotes in pg_hba.conf.
import { text } from '../../../lib/config-file/values.ts';

export const roleName = text(
  'a PostgreSQL role name: lower-case letters, digits and _, other than postgres, all, public, none and pg_…',
  /^(?!(postgres$|all$|public$|none$|pg_))[a-z_][a-z0-9_]{0,62}$/,
);
/** The agent pgsql replicates as postgres by default. */
export const replicationRoleName = text(
  'a PostgreSQL role name: lower-case letters, digits and _, other than all, public, none and pg_…',
  /^(?!(all$|public$|none$|pg_))[a-z_][a-z0-9_]{0,62}$/,
);
export const anyRoleName = text('a PostgreSQL role name', /^[a-z_][a-z0-9_]{0,62}$/);
export const databaseName = text(
  'a database name: letters, digits, _ and -, other than postgres, template0, template1 and the keywords of pg_hba.conf',
  /^(?!(postgres|template0|template1|replication|all|sameuser|samerole|samegroup)$)[A-Za-z_][A-Za-z0-9_-]{0,62}$/,
);
