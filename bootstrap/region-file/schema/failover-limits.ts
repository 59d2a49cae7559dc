// The keys below `cluster` that limit how long a failover waits for the primary's disk.
import { duration } from '../../../lib/config-file/unit-values.ts';
import { key } from '../../../lib/config-file/values.ts';
import { defaultFetchSeconds } from '../../../meta/unsent-wal.ts';
import { defaultStorageLimitSeconds, minStorageLimitSeconds } from '../../../meta/watcher.ts';

export const storageTimeoutKey = key(
  duration('seconds', [0, 86_400])
    .refine((seconds) => seconds === 0 || seconds >= minStorageLimitSeconds, {
      error: `0, or at least ${minStorageLimitSeconds}`,
    })
    .optional(),
  `seconds without progress of the primary’s storage, after which the watcher of a standby [fences the primary](concepts/storage.md); at least ${minStorageLimitSeconds}; 0: never`,
  String(defaultStorageLimitSeconds),
);

export const walFetchTimeoutKey = key(
  duration('seconds', [1, 3600]).optional(),
  'seconds for which a promotion may [fetch the unsent WAL](concepts/failover.md#after-a-crash-the-unsent-wal-is-handed-over) of a crashed primary, while clients wait; at most half of `agent.timeouts.promote` takes effect',
  String(defaultFetchSeconds),
);
