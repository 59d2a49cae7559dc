// The part of Pacemaker's configuration that makes it rely on the nodes' watchdogs. See docs/decisions/0044.
import { getOwn } from '../../../lib/own-property.ts';
import type { Configuration } from '../../../lib/pacemaker/cib/configuration.ts';
import type { Values } from '../../../lib/pacemaker/cib/element.ts';
import { parseDurationSeconds } from '../../../lib/pacemaker/cib/values.ts';
import { watchdogDeviceId } from '../../../lib/pacemaker/fencing/levels.ts';
import {
  listDeviceLevels,
  listFenceDevices,
  listFencingLevels,
  toPacemakerDevice,
  type FenceDevice,
  type FencingLevel,
} from '../../../region/inventory/fence-devices.ts';
import { firstWatchdogLevel, type WatchdogLevel } from '../../../region/inventory/watchdog-level.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import { findNvpairDifferences, type CibDifference } from './difference.ts';
import { findFencingLevelDifferences } from './fence-differences.ts';

/**
 * How long a fence device may take, unless its options say otherwise. Pacemaker would wait a minute for an unreachable
 * device.
 */
const deviceSeconds = 10;
const deviceTimeoutNames = ['pcmk_reboot_timeout', 'pcmk_off_timeout'];

const setAll = (names: readonly string[], value: string): Values =>
  Object.fromEntries(names.map((name) => [name, value]));

/** With one action at a time, a fencing would queue behind the start or monitor of an unreachable device. */
const deviceDefaults = { ...setAll(deviceTimeoutNames, String(deviceSeconds)), pcmk_action_limit: '2' };

const listDeviceSeconds = ({ options }: FenceDevice): number[] =>
  deviceTimeoutNames.map((name) => Math.max(1, parseDurationSeconds(getOwn(options, name)) ?? deviceSeconds));

/**
 * A node resets itself at once if it loses quorum, or learns that it counts as fenced. So it cannot return while the
 * others wait.
 */
const resetProperties = { 'no-quorum-policy': 'suicide', 'fence-reaction': 'panic' };

/** Returns what the configuration lacks for the watchdog level. */
export function findWatchdogDifferences(spec: RegionSpec, level: WatchdogLevel, found: Configuration): CibDifference[] {
  const properties = {
    ...resetProperties,
    'stonith-watchdog-timeout': String(level.waitSeconds),
    ...raiseFencingTimeout(spec, level, found),
  };
  const levels = [
    ...listDeviceLevels(spec),
    ...spec.nodes.flatMap(({ name }) => listWatchdogLevels(spec, level, name)),
  ];
  return [
    ...findPropertyDifferences(properties, found),
    ...findDeviceDifferences(spec, deviceDefaults, found),
    ...levels.flatMap((one) => findFencingLevelDifferences(one, found)).map(forceAdditions),
  ];
}

/** Returns what must be removed so that Pacemaker no longer relies on the watchdogs. */
export function findWatchdogRemains(spec: RegionSpec, found: Configuration): CibDifference[] {
  const names = [...Object.keys(resetProperties), 'stonith-watchdog-timeout'].filter((name) =>
    Object.hasOwn(found.properties, name),
  );
  const added = listFencingLevels(spec).length === 0 ? listDeviceLevels(spec) : [];
  const others = found.levels.filter(({ devices }) => !devices.split(',').includes(watchdogDeviceId));
  const kept = others.every(({ devices }) => added.some((one) => one.devices === devices)) ? [] : others;
  return [
    ...findPropertyDifferences(setAll(names, ''), found),
    ...findDeviceDifferences(spec, setAll(Object.keys(deviceDefaults), ''), found),
    ...found.levels
      .filter((one) => !kept.includes(one))
      .map(({ index, target }): CibDifference => ({
        descriptions: [`${target} has the fencing level ${index}`],
        commands: (pcs) => [pcs.removeLevel(index, target)],
      })),
  ];
}

/**
 * Returns the last two levels of a node. Pacemaker before 2.1.6 ends a fencing after the sum of its devices' timeouts,
 * and does not count the wait for a lost node's watchdog. The first of these levels only raises that sum. That level's
 * other devices never run, because Pacemaker skips the level if the node is lost, and otherwise ends the fencing with
 * the watchdog.
 */
function listWatchdogLevels(spec: RegionSpec, { waitSeconds }: WatchdogLevel, target: string): FencingLevel[] {
  // If a node does not report the result of a device in time, each further node tries that device too.
  const retries = spec.nodes.length - 2;
  const padding = listFenceDevices(spec)
    .filter(({ nodes }) => nodes.includes(target))
    .flatMap((one) =>
      Array.from({ length: retries + Math.ceil(waitSeconds / Math.min(...listDeviceSeconds(one))) }, () => one.name),
    );
  return [
    { target, index: String(firstWatchdogLevel), devices: [watchdogDeviceId, ...padding].join(',') },
    { target, index: String(firstWatchdogLevel + 1), devices: watchdogDeviceId },
  ];
}

/** Pacemaker uses the watchdog only within stonith-timeout, whose default is 60 s. A longer timeout stays. */
function raiseFencingTimeout(spec: RegionSpec, { waitSeconds }: WatchdogLevel, found: Configuration): Values {
  const needed = listFenceDevices(spec).reduce((sum, one) => sum + Math.max(...listDeviceSeconds(one)), waitSeconds);
  const present = parseDurationSeconds(found.properties['stonith-timeout']) ?? 60;
  return present >= needed ? {} : { 'stonith-timeout': `${String(needed)}s` };
}

// Without --force, pcs does not remove stonith-watchdog-timeout while sbd is enabled.
const findPropertyDifferences = (wanted: Values, found: Configuration): CibDifference[] =>
  findNvpairDifferences('property', [wanted, found.properties], (pcs, pairs) => [
    ...pcs.properties(pairs, found.propertyNames),
    '--force',
  ]);

/** Compares those of the `defaults` that the region file does not set. An empty value removes an option. */
function findDeviceDifferences(spec: RegionSpec, defaults: Values, found: Configuration): CibDifference[] {
  return listFenceDevices(spec)
    .map(toPacemakerDevice)
    .flatMap(({ id, agent, attributes: options }) => {
      const wanted = Object.fromEntries(Object.entries(defaults).filter(([name]) => !Object.hasOwn(options, name)));
      return findNvpairDifferences(
        `resource ${id}:`,
        [wanted, getOwn(found.resources, id)?.attributes ?? {}],
        (pcs, pairs) => pcs.update({ id, agent }, pairs),
      );
    });
}

/** Without --force, pcs refuses a level with a device that is no resource. */
const forceAdditions = ({ descriptions, commands }: CibDifference): CibDifference => ({
  descriptions,
  commands: (pcs) => commands({ ...pcs, addLevel: (...level) => [...pcs.addLevel(...level), '--force'] }),
});
