// Derives the keys `vip.readers` and `cluster.preferred_primary` from a running cluster. Pure.
import { getOwn } from '../lib/own-property.ts';
import type { Configuration } from '../lib/pacemaker/cib/configuration.ts';
import { readPreference } from '../lib/pacemaker/placement/preference.ts';
import { isReadersVip, readMaxLagSeconds } from '../lib/pacemaker/placement/readers-vip.ts';

export function deriveReadersKey({ resources }: Configuration): object {
  const found = Object.values(resources).find(isReadersVip);
  if (found === undefined) return {};
  const { ip: address, cidr_netmask: prefix } = found.attributes;
  return { readers: { address, prefix: Number(prefix), max_lag: readMaxLagSeconds(found) } };
}

export function derivePreferenceKey({ clones }: Configuration, clone = ''): object {
  const preference = readPreference(getOwn(clones, clone)?.meta ?? {});
  return preference === undefined ? {} : { preferred_primary: preference };
}
