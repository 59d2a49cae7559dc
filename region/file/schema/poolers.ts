// Declares the region-file key `poolers`: the instances of PgBouncer that a planned stop of the primary pauses.
import { address } from '../../../lib/config-file/network-values.ts';
import { duration } from '../../../lib/config-file/unit-values.ts';
import { integer, key, mapping, passwordSourceSchema, text, valueList } from '../../../lib/config-file/values.ts';

const poolerName = text('a name of letters, digits, - and _', /^[\w-]{1,63}$/);

export const poolersSchema = mapping({
  addresses: key(valueList(address, 'a list of addresses', [1, 20]), 'the hosts on which PgBouncer runs'),
  port: key(integer(1, 65535).default(6432), 'port of PgBouncer', '6432'),
  user: key(poolerName, 'a user in PgBouncer’s `admin_users`'),
  password: key(passwordSourceSchema, 'password of that user; PgBouncer must request it by SCRAM'),
  databases: key(
    valueList(poolerName, 'a list of names', [1, 20]).optional(),
    'PgBouncer’s names for the databases of this region',
    '`postgres.database.name`, and those of `postgres.databases` that the pooler serves',
  ),
  wait: key(
    duration('seconds', [1, 60]).default(5),
    'seconds to wait for open transactions to finish; after that the command is cancelled',
    '5',
  ),
});
