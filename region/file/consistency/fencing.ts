// Checks the key `fencing`: each node has a fence device, the devices name only nodes of the region, each with another
// machine, and sbd and the watchdog are safe.
import type { Problem } from '../../../lib/config-file/yaml-file.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { splitPlugs } from '../../../lib/pacemaker/fencing/device.ts';
import { watchdogDeviceId } from '../../../lib/pacemaker/fencing/levels.ts';
import { isSameNode, findValueForNode } from '../../../lib/pacemaker/node-name.ts';
import { parseDurationIn } from '../../../lib/units/duration.ts';
import { firstWatchdogLevel } from '../../inventory/watchdog-level.ts';
import { toList, toMapping, toText, type UntypedMapping, type UnvalidatedNode } from './untyped-values.ts';

const singleDeviceKeys = ['agent', 'options', 'password', 'hosts'];

const listGivenKeys = (fencing: UntypedMapping, keys: readonly string[]): string[] =>
  keys.filter((key) => getOwn(fencing, key) !== undefined);

export function findFencingProblems(fencing: UntypedMapping, nodes: readonly UnvalidatedNode[]): Problem[] {
  const names = [...new Set(nodes.flatMap(({ name }) => name ?? []))];
  if (fencing['sbd'] !== undefined) return [];
  if (fencing['devices'] !== undefined) return findDeviceListProblems(fencing, names);
  if (fencing['watchdog'] !== undefined && listGivenKeys(fencing, singleDeviceKeys).length === 0)
    return listGivenKeys(fencing, ['power_on']).map((key) =>
      buildFencingProblem(key, 'a value', 'nothing, because a watchdog switches no machine on'),
    );
  const needed = ['agent', 'password', 'hosts'].filter((key) => getOwn(fencing, key) === undefined);
  return [
    ...(Object.keys(fencing).length === 0
      ? []
      : needed.map((key) => buildFencingProblem(key, 'nothing', 'a value, or a list of devices'))),
    ...(fencing['hosts'] === undefined ? [] : findMachineProblems('hosts', fencing, names)),
    ...(fencing['hosts'] === undefined ? [] : findMissingMachineProblems('hosts.', fencing['hosts'], names)),
  ];
}

/**
 * Returns a problem if the service `cfha watcher` must switch fenced machines on again (`power_on: watcher`), but is
 * disabled.
 */
export function findPowerOnProblems(fencing: UntypedMapping, cluster: UntypedMapping): Problem[] {
  return fencing['power_on'] === 'watcher' && cluster['watcher'] === false
    ? [buildFencingProblem('power_on', 'watcher', 'device, because cluster.watcher is false')]
    : [];
}

/** Returns a problem for each key that cannot be combined with `fencing.sbd`, or whose combination is not tested. */
export function findSbdProblems(top: UntypedMapping): Problem[] {
  const fencing = toMapping(top['fencing']);
  if (fencing['sbd'] === undefined) return [];
  const disks = toList(toMapping(fencing['sbd'])['disks']);
  const fast = { path: 'cluster.failover', given: 'fast', expected: 'safe or normal: fast is not tested with sbd' };
  return [
    ...listGivenKeys(fencing, [...singleDeviceKeys, 'devices', 'power_on', 'watchdog']).map((key) =>
      buildFencingProblem(key, 'a value', 'nothing, because the nodes fence by sbd'),
    ),
    ...(new Set(disks).size < disks.length
      ? [buildFencingProblem('sbd.disks', 'a disk twice', 'different disks')]
      : []),
    ...(toMapping(top['cluster'])['failover'] === 'fast' ? [fast] : []),
  ];
}

const buildFencingProblem = (path: string, given: string, expected: string): Problem => ({
  path: `fencing.${path}`,
  given,
  expected,
});

function findDeviceListProblems(fencing: UntypedMapping, names: readonly string[]): Problem[] {
  const devices = toList(fencing['devices']).map(toMapping);
  const served = devices.flatMap((device) => listControlledNodes(device));
  return [
    ...listGivenKeys(fencing, singleDeviceKeys).map((key) =>
      buildFencingProblem(key, 'a value', 'nothing: each device in the list has its own'),
    ),
    ...devices.flatMap((device, i) => findDeviceProblems(device, `devices[${String(i)}]`, names)),
    ...devices.flatMap((device, i) =>
      devices.slice(0, i).some((other) => other['name'] === device['name'])
        ? [
            buildFencingProblem(
              `devices[${String(i)}].name`,
              String(device['name']),
              'a different name for each device',
            ),
          ]
        : [],
    ),
    ...names
      .filter((name) => !includesNodeName(name, served))
      .map((name) => buildFencingProblem('devices', `no device that can fence ${name}`, 'a device for each node')),
  ];
}

const listControlledNodes = (device: UntypedMapping): readonly string[] => [
  ...Object.keys(toMapping(device['hosts'])),
  ...toList(device['nodes']).flatMap((name) => toText(name) ?? []),
];

function findDeviceProblems(device: UntypedMapping, path: string, names: readonly string[]): Problem[] {
  const ways = ['hosts', 'nodes'].filter((key) => getOwn(device, key) !== undefined);
  const unknownNodes = toList(device['nodes']).flatMap((one) =>
    includesNodeName(String(one), names) ? [] : [String(one)],
  );
  return [
    ...(ways.length === 1
      ? []
      : [buildFencingProblem(path, ways.join(' and ') || 'neither hosts nor nodes', 'either hosts or nodes')]),
    ...findMachineProblems(`${path}.hosts`, device, names),
    ...listGivenKeys(toMapping(device['options']), Object.keys(toMapping(device['secrets']))).map((option) =>
      buildFencingProblem(`${path}.options.${option}`, 'a value', 'nothing, because the key secrets has this option'),
    ),
    ...unknownNodes.map((name) => buildFencingProblem(`${path}.nodes`, name, `one of the nodes: ${names.join(', ')}`)),
  ];
}

const includesNodeName = (name: string, names: readonly string[]): boolean =>
  names.some((one) => isSameNode(one, name));

/**
 * Checks a device's `hosts`, which maps nodes to machine names: each node must be known, and no two nodes may share a
 * plug.
 */
function findMachineProblems(path: string, { hosts, options }: UntypedMapping, names: readonly string[]): Problem[] {
  const machines = Object.entries(toMapping(hosts));
  const unknown = machines.filter(([name]) => !includesNodeName(name, names));
  const attributes = { plug_separator: toText(toMapping(options)['plug_separator']) ?? ',' };
  const plugs = machines.map(([, machine]) => splitPlugs({ attributes }, String(machine)));
  const twice = machines.filter((_, i) =>
    plugs
      .slice(0, i)
      .flat()
      .some((plug) => plugs[i]?.includes(plug)),
  );
  return [
    ...unknown.map(([name]) =>
      buildFencingProblem(`${path}.${name}`, 'a machine for an unknown node', `one of the nodes: ${names.join(', ')}`),
    ),
    ...twice.map(([name, machine]) =>
      buildFencingProblem(`${path}.${name}`, String(machine), 'a different machine for each node'),
    ),
  ];
}

function findMissingMachineProblems(path: string, hosts: unknown, names: readonly string[]): Problem[] {
  const given = toMapping(hosts);
  return names
    .filter((name) => findValueForNode(given, name) === undefined)
    .map((name) => buildFencingProblem(`${path}${name}`, 'nothing', `the machine of ${name} in the fence device`));
}

/**
 * The nodes of a partition notice it up to a fifth of the token timeout apart. The quorum device must hear both within
 * `sync_timeout`.
 */
const maxTokenMs = 30_000;

/** Checks that `fencing.watchdog` is safe in this region. */
export function findWatchdogProblems(top: UntypedMapping): Problem[] {
  const fencing = toMapping(top['fencing']);
  if (fencing['watchdog'] === undefined) return [];
  return [...findVoteProblems(top), ...toList(fencing['devices']).map(toMapping).flatMap(findReservedDeviceProblems)];
}

function findVoteProblems({ nodes, quorum, cluster }: UntypedMapping): Problem[] {
  if (quorum === undefined) {
    const expected =
      'a third node, or the key quorum: each of two nodes would assume that the other one has reset itself';
    return toList(nodes).length > 2
      ? []
      : [{ path: 'fencing.watchdog', given: 'two nodes without a quorum device', expected }];
  }
  const token = parseDurationIn('milliseconds', String(toMapping(cluster)['token'])) ?? 0;
  return [
    ...(toMapping(quorum)['algorithm'] === 'lms' ? [buildProblem('quorum.algorithm', 'lms', 'ffsplit')] : []),
    ...(token > maxTokenMs ? [buildProblem('cluster.token', token, `at most ${String(maxTokenMs)}`)] : []),
  ];
}

function findReservedDeviceProblems({ name, level }: UntypedMapping, index: number): Problem[] {
  const path = `fencing.devices[${String(index)}]`;
  return [
    ...(name === watchdogDeviceId ? [buildProblem(`${path}.name`, name, 'another name')] : []),
    ...(Number(level) >= firstWatchdogLevel
      ? [buildProblem(`${path}.level`, Number(level), `less than ${String(firstWatchdogLevel)}`)]
      : []),
  ];
}

const buildProblem = (path: string, given: string | number, expected: string): Problem => ({
  path,
  given: String(given),
  expected: `${expected}, because of fencing.watchdog`,
});
