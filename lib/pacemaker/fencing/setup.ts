// Reads from a CIB how Pacemaker would fence each node: by which devices, and from which nodes. Source: Pacemaker
// Explained, "Fencing". Pure.
import { getOwn } from '../../own-property.ts';
import { descendants, getElementId, type Values } from '../cib/element.ts';
import { readPrimitive, type Cib } from '../cib/sections.ts';
import { buildCluster, type ClusterNode } from '../cib/state.ts';
import { findClusterOption, isWatchdogFencingEnabled, parseDurationSeconds } from '../cib/values.ts';
import { isSameNode } from '../node-name.ts';
import type { Device } from './device.ts';
import { findBan, isDisabled, listAncestries } from './placement.ts';
import { matchesPattern } from './rules.ts';

export type PlacedDevice = Device & {
  readonly disabled: boolean;
  /** The nodes that may not use the device, each with the ids of the constraints that forbid it. */
  readonly bans: Readonly<Record<string, readonly string[]>>;
  /** The ids of the location constraints that name this device alone. */
  readonly ownConstraints: readonly string[];
};

export type FenceSetup = {
  readonly nodes: readonly string[];
  readonly devices: readonly PlacedDevice[];
  /** For each node, the ids of the devices of each fencing level, in the order of the levels. */
  readonly topology: Readonly<Record<string, readonly (readonly string[])[]>>;
  /** True if Pacemaker may rely on the nodes' watchdogs (diskless sbd). */
  readonly watchdog: boolean;
  /** The property stonith-timeout, if it is set. */
  readonly timeoutSeconds?: number | undefined;
};

/** `now`: the time in ms since 1970, for rules with dates. */
export function readFenceSetup(cib: Cib, now: number): FenceSetup {
  const nodes = Object.values(buildCluster(cib, '').nodes);
  const devices = listAncestries(cib.resources)
    .filter(([primitive]) => primitive.attributes['class'] === 'stonith')
    .map((ancestry): PlacedDevice => {
      const { id, agent, attributes } = readPrimitive(ancestry[0]);
      const bans = nodes.flatMap(({ name, attributes: { forever } }) => {
        // Pacemaker's fencer does not read the status section, so transient attributes do not count.
        const ofNode = { ...forever, '#uname': name, '#kind': 'cluster' };
        const ban = findBan(cib, ancestry, { attributes: ofNode, resource: {}, now });
        return ban === undefined ? [] : [[name, ban] as const];
      });
      const ownConstraints = descendants(cib.constraints, 'rsc_location')
        .filter((one) => one.attributes['rsc'] === id)
        .map(getElementId);
      return {
        id,
        agent,
        attributes,
        pacemaker: cib.properties['dc-version'],
        ownConstraints,
        disabled: isDisabled(cib, ancestry, now),
        bans: Object.fromEntries(bans),
      };
    });
  return {
    nodes: nodes.map(({ name }) => name),
    devices,
    topology: Object.fromEntries(nodes.map((node) => [node.name, readLevels(cib, node)])),
    watchdog: isWatchdogFencingEnabled(cib.properties),
    timeoutSeconds: parseDurationSeconds(findClusterOption(cib.properties, 'stonith-timeout')),
  };
}

/** Levels with the node's name hide those that match it by a pattern or an attribute. */
function readLevels({ configuration }: Cib, node: ClusterNode): readonly (readonly string[])[] {
  const all = descendants(configuration, 'fencing-level').map(({ attributes }) => attributes);
  const named = all.filter(({ target = '' }) => isSameNode(target, node.name));
  return (named.length > 0 ? named : all.filter((level) => matchesNode(level, node)))
    .toSorted((a, b) => Number(a['index']) - Number(b['index']))
    .map(({ devices = '' }) => devices.split(','));
}

function matchesNode(level: Values, { name, attributes }: ClusterNode): boolean {
  const { 'target-pattern': pattern, 'target-attribute': attribute, 'target-value': value } = level;
  if (pattern !== undefined) return matchesPattern(pattern, name);
  return attribute !== undefined && getOwn(attributes.forever, attribute) === value;
}
