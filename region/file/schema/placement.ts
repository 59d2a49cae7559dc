// Declares the region-file keys `vip.readers`, `cluster.preferred_primary` and `cluster.warm_standby`.
import type * as z from 'zod';
import { address, nodeName } from '../../../lib/config-file/network-values.ts';
import { duration, lagSeconds } from '../../../lib/config-file/unit-values.ts';
import {
  checkedText,
  forService,
  integer,
  key,
  mapping,
  mappingOrShortForm,
  oneOf,
  text,
  trueOrFalse,
  valueList,
} from '../../../lib/config-file/values.ts';
import { defaultHealthySeconds } from '../../../lib/pacemaker/placement/preference.ts';
import { hoursPattern, weekdays } from '../../../lib/units/time-window.ts';
import { parseTimeZone } from '../../../lib/units/time-zone.ts';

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
  'a [virtual IP for readers](build/placement.md#an-address-for-readers): on a standby that keeps up, otherwise on the primary',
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
  'the node to which cfha [returns the primary](build/placement.md#a-preferred-primary) by a switchover',
  'the primary stays where it is',
);

export const warmStandbyKey = forService(
  key(
    trueOrFalse.optional(),
    'the watcher keeps the pages of the primary’s buffers [in each standby’s memory](operate/switchover.md#a-warm-standby), so that a new primary is fast at once',
    'false',
  ),
);
