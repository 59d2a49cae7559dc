// Declares the region-file keys about the cluster: its nodes, the ids of its resources, the places of the primary and
// of the readers' address, and what the watchers do in a failover.
import type * as z from 'zod';
import { address, nodeName } from '../../../lib/config-file/network-values.ts';
import { duration, lagSeconds } from '../../../lib/config-file/unit-values.ts';
import {
  forService,
  key,
  mapping,
  text,
  trueOrFalse,
  checkedText,
  integer,
  mappingOrShortForm,
  oneOf,
  valueList,
} from '../../../lib/config-file/values.ts';
import { defaultHealthySeconds } from '../../../lib/pacemaker/placement/preference.ts';
import { hoursPattern, weekdays } from '../../../lib/units/time-window.ts';
import { parseTimeZone } from '../../../lib/units/time-zone.ts';
import { defaultFetchSeconds, defaultRequiredFetchSeconds } from '../../../meta/wal/unsent.ts';
import { defaultStorageLimitSeconds, minStorageLimitSeconds } from '../../../meta/watcher.ts';
import { routeSchema } from './storage.ts';
import { nodeTlsSchema } from './tls.ts';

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
    'the watcher of the node that takes a virtual IP [resets the former connections](build/clients.md#why-the-timeouts-matter), so that no client hangs',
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
    `seconds without progress of the primary’s storage, after which the watcher of a standby [fences the primary](operate/tuning.md#storage-that-hangs); at least ${minStorageLimitSeconds}; 0: never`,
    String(defaultStorageLimitSeconds),
  ),
);

export const walFetchTimeoutKey = key(
  duration('seconds', [1, 3600]).optional(),
  'seconds after which a promotion gives up [fetching the unsent WAL](concepts/failover.md#when-only-postgresql-crashes) of a crashed primary; in mode `async` only seconds in which nothing arrives count',
  `${defaultFetchSeconds}; in mode \`async\` ${defaultRequiredFetchSeconds}`,
);

export const readersVipKey = key(
  mapping({
    address: key(address, 'an unused address in a network that all nodes share'),
    prefix: key(
      integer(8, 126).optional(),
      'prefix length of an address in another network than `vip.address`',
      '`vip.prefix`',
    ),
    max_lag: key(
      lagSeconds([5, 86_400]).default(30),
      'seconds of replay lag above which the address leaves a standby',
      '30',
    ),
  }).optional(),
  'a [virtual IP for readers](build/node-roles.md#a-virtual-ip-for-read-only-queries): on a standby that keeps up, otherwise on the primary',
  'none',
);

const expectedZoneText = 'a time zone such as Europe/Berlin, UTC or +01:00';
const timeZone = checkedText(expectedZoneText, /^[\w/:+-]+$/, {
  findFault: (value) => (parseTimeZone(value) === undefined ? expectedZoneText : undefined),
});

const windowSchema = mapping({
  days: key(
    valueList(oneOf(weekdays), 'a list of days, such as [sat, sun]', [1, 7]).optional(),
    'the days on which the window opens',
    'every day',
  ),
  hours: key(text('hours and minutes such as 22:00-05:00', hoursPattern), 'the time of day; it may span midnight'),
  time_zone: key(timeZone, 'the time zone of `days` and `hours`'),
});

const preferenceSchema = mapping({
  node: key(nodeName, 'the name of the node'),
  healthy_for: key(
    duration('seconds', [30, 86_400]).default(defaultHealthySeconds),
    'seconds for which the node must have streamed without a failure',
    String(defaultHealthySeconds),
  ),
  window: key(windowSchema.optional(), 'when the switchover may begin', 'at any time'),
});

const nameAlone = nodeName.transform((node): z.infer<typeof preferenceSchema> => ({
  node,
  healthy_for: defaultHealthySeconds,
}));

export const preferredPrimaryKey = key(
  mappingOrShortForm(preferenceSchema, [nameAlone], 'the name of a node, or a mapping').optional(),
  'the node to which cfha [returns the primary](build/node-roles.md#automatic-failback-to-a-preferred-primary) by a switchover',
  'the primary stays where it is',
);

export const warmStandbyKey = forService(
  key(
    trueOrFalse.optional(),
    'the watcher keeps the pages of the primary’s buffers [in each standby’s memory](operate/switchover.md#slow-queries-on-a-new-primary), so that a new primary is fast at once',
    'false',
  ),
);

export const nodeSchema = mapping({
  name: key(nodeName, 'the node’s name in Pacemaker: the host’s name, as `uname -n` prints it'),
  address: key(address, 'the host’s own address; all nodes have IPv4 addresses, or all have IPv6 addresses'),
  second_address: key(
    address.optional(),
    'address in another network, for a second ring of Corosync; on all nodes or on none',
    'one ring',
  ),
  role: key(
    oneOf(['standby', 'reader']).optional(),
    'standby: the node may be promoted; reader: it is never promoted and never synchronous',
    'standby',
  ),
  replay_delay: key(
    duration('seconds', [1, 604_800]).optional(),
    'seconds by which a reader replays each commit late, so that it still has data that were deleted by mistake',
    'no delay',
  ),
  routes: key(
    valueList(routeSchema, 'a list of routes, each { to, via }', [0, 20]).default([]),
    'static routes of this node, for example to the NFS server of the WAL archive',
    'none',
  ),
  tls: key(
    nodeTlsSchema.optional(),
    'your own certificate for this node; on all nodes or on none ([TLS](build/access-and-tls.md#tls))',
    'none',
  ),
});
