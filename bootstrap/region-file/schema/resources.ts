// Declares the region-file key `cluster.resources`: the ids of the region's resources in Pacemaker. Also `cluster.reset_connections`.
import { key, mapping, text, trueOrFalse } from '../../../lib/config-file/values.ts';

const resourceId = text(
  'the id of a resource: letters, digits, - and _, at most 60, beginning with a letter',
  /^[A-Za-z][A-Za-z0-9_-]{0,59}$/,
);

export const resourcesSchema = mapping({
  postgresql: key(resourceId.default('postgresql'), 'PostgreSQL', 'postgresql'),
  clone: key(resourceId.default('postgresql-clone'), 'the promotable clone of PostgreSQL', 'postgresql-clone'),
  vip: key(resourceId.default('pgvip'), 'the virtual IP for clients', 'pgvip'),
  replication_vip: key(
    resourceId.default('pgvip-replication'),
    'the virtual IP of `postgres.replication.vip`',
    'pgvip-replication',
  ),
});

export const resetConnectionsKey = key(
  trueOrFalse.optional(),
  'the watcher of the node that takes a virtual IP [resets the former connections](concepts/virtual-ip.md#clients-wait-for-a-lost-node), so that no client hangs',
  'true',
);
