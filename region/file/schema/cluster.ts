// Declares keys below `cluster`: the ids of the region's resources in Pacemaker, and what the watchers do in a
// failover.
import { duration } from '../../../lib/config-file/unit-values.ts';
import { forService, key, mapping, text, trueOrFalse } from '../../../lib/config-file/values.ts';
import { defaultFetchSeconds } from '../../../meta/wal/unsent.ts';
import { defaultStorageLimitSeconds, minStorageLimitSeconds } from '../../../meta/watcher.ts';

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

export const resetConnectionsKey = forService(
  key(
    trueOrFalse.optional(),
    'the watcher of the node that takes a virtual IP [resets the former connections](concepts/virtual-ip.md#clients-wait-for-a-lost-node), so that no client hangs',
    'true',
  ),
);

export const storageTimeoutKey = forService(
  key(
    duration('seconds', [0, 86_400])
      .refine((seconds) => seconds === 0 || seconds >= minStorageLimitSeconds, {
        error: `0, or at least ${minStorageLimitSeconds}`,
      })
      .optional(),
    `seconds without progress of the primary’s storage, after which the watcher of a standby [fences the primary](concepts/storage.md); at least ${minStorageLimitSeconds}; 0: never`,
    String(defaultStorageLimitSeconds),
  ),
);

export const walFetchTimeoutKey = key(
  duration('seconds', [1, 3600]).optional(),
  'seconds after which a promotion gives up [fetching the unsent WAL](concepts/failover.md#after-a-crash-the-unsent-wal-is-handed-over) of a crashed primary; in mode `async` only seconds in which nothing arrives count',
  String(defaultFetchSeconds),
);
