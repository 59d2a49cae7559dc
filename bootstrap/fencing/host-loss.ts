// Tells whether a region survives the loss of a host together with its fence devices, as when a hypervisor or a
// server's power fails.
import { isWatchdogFencingEnabled } from '../../lib/pacemaker/cib/values.ts';
import { listFenceDevices } from '../../region/inventory/fence-devices.ts';
import { findClusterFacts, type Facts } from '../look/facts.ts';
import type { RegionSpec } from '../../region/file/schema.ts';

/** `facts`: those at the end of a run, in which the watchdog level may still wait for --restart. */
export function survivesHostLoss({ fencing }: RegionSpec, facts: Facts): boolean {
  const properties = findClusterFacts(facts)?.configuration.properties ?? {};
  return fencing.sbd !== undefined || (fencing.watchdog !== undefined && isWatchdogFencingEnabled(properties));
}

export function describeHostLoss(spec: RegionSpec, facts: Facts): string {
  const start = `If a host is lost${listFenceDevices(spec).length > 0 ? ' together with its fence devices' : ''},`;
  if (survivesHostLoss(spec, facts)) return `${start} this region fails over by itself.`;
  const keys = spec.nodes.length > 2 || spec.quorum !== undefined ? 'fencing.watchdog' : 'quorum and fencing.watchdog';
  const remedy =
    spec.fencing.watchdog === undefined ? `add ${keys} to the region file` : 'run cfha apply with --restart';
  return `${start} this region waits until an administrator runs cfha confirm-off. To avoid that, ${remedy}.`;
}
