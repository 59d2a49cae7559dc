// What bootstrap needs for the virtual IP for readers, beyond what every virtual IP has. Pure.
import { isReadersVip, maxLagAttribute, readersStickiness } from '../../../lib/pacemaker/placement/readers-vip.ts';
import type { Configuration } from '../../../lib/pacemaker/cib/configuration.ts';
import type { Values } from '../../../lib/pacemaker/cib/element.ts';
import type { ResourceOperation } from '../../../lib/pacemaker/pcs.ts';
import { listReadersIps } from '../../../region/inventory/virtual-ips.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';

/** By default, a failed stop fences the node, which may be the primary. */
export const readersStopOperation: ResourceOperation = {
  name: 'stop',
  interval: '0s',
  timeout: '20s',
  'on-fail': 'block',
};

export function buildReadersMeta(maxLagSeconds: number): Values {
  return {
    [maxLagAttribute]: String(maxLagSeconds),
    'resource-stickiness': readersStickiness,
    // The priorities of its resources decide which node wins a fencing race.
    priority: '0',
    // An interrupted removal leaves the resource disabled.
    'target-role': 'Started',
  };
}

/**
 * Returns the ids of the virtual IPs for readers that bootstrap has created, and that the region file no longer has.
 */
export function listSurplusReadersVips(spec: RegionSpec, found: Configuration | undefined): readonly string[] {
  const wanted = listReadersIps(spec).map(({ id }) => id);
  return Object.entries(found?.resources ?? {}).flatMap(([id, one]) =>
    isReadersVip(one) && !wanted.includes(id) ? id : [],
  );
}
