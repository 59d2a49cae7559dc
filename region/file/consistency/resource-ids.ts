// Checks that the resources of a region have different ids in Pacemaker. pcs would refuse duplicate ids only after the
// databases are built.
import type { Problem } from '../../../lib/config-file/yaml-file.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { singleDeviceName } from '../../inventory/fence-devices.ts';
import { toList, toMapping, toText, type UntypedMapping } from './untyped-values.ts';

type ResourceId = { readonly path: string; readonly id: string };

export function findResourceIdProblems(top: UntypedMapping): Problem[] {
  const resources = listResourceIds(top);
  const all = [...resources, ...listDeviceIds(toMapping(top['fencing']))];
  return all.flatMap(({ path, id }, i) => {
    // Two fence devices with the same name are not reported here, because fencing.ts reports them.
    const before = resources.slice(0, i).find((other) => other.id === id);
    return before === undefined
      ? []
      : [{ path, given: `"${id}"`, expected: `a unique id: ${before.path} has the same` }];
  });
}

/**
 * Returns the resource ids of the region file, or their defaults. The ids must match those in
 * region/inventory/virtual-ips.ts and in bootstrap/cluster/cib/desired-configuration.ts.
 */
function listResourceIds(top: UntypedMapping): readonly ResourceId[] {
  const ids = toMapping(toMapping(top['cluster'])['resources']);
  const read = (key: string, usual: string) => ({
    path: `cluster.resources.${key}`,
    id: toText(getOwn(ids, key)) ?? usual,
  });
  const vip = read('vip', 'pgvip');
  const hasReplicationVip = toMapping(toMapping(top['postgres'])['replication'])['vip'] !== undefined;
  return [
    read('postgresql', 'postgresql'),
    read('clone', 'postgresql-clone'),
    vip,
    ...(hasReplicationVip ? [read('replication_vip', 'pgvip-replication')] : []),
    ...(toMapping(top['vip'])['readers'] === undefined ? [] : [{ path: 'vip.readers', id: `${vip.id}-readers` }]),
    ...toList(toMapping(top['vip'])['more']).map((_, i) => ({
      path: `vip.more[${String(i)}]`,
      id: `${vip.id}-${String(i + 2)}`,
    })),
  ];
}

function listDeviceIds({ devices }: UntypedMapping): readonly ResourceId[] {
  if (devices === undefined) return [{ path: 'fencing', id: singleDeviceName }];
  return toList(devices).flatMap((device, i) => {
    const id = toText(toMapping(device)['name']);
    return id === undefined ? [] : [{ path: `fencing.devices[${String(i)}].name`, id }];
  });
}
