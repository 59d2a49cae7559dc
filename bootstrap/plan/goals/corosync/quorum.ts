// Goals for Corosync's second ring and for the quorum device. Each goal exists only if the region file has `second_address` or `quorum`,
// respectively.
import { isSameAddress } from '../../../../lib/host/network/address.ts';
import { getOwn } from '../../../../lib/own-property.ts';
import { isSameNode } from '../../../../lib/pacemaker/node-name.ts';
import * as pcs from '../../../../lib/pacemaker/pcs.ts';
import { listSecondRingAddresses } from '../../../inventory/virtual-ips.ts';
import { listQuorumHeuristics, newDeviceTimeouts, primaryHeuristic } from '../../../inventory/quorum-device.ts';
import { quorumDeviceTimeouts } from '../../../inventory/watchdog-level.ts';
import type { RegionContext } from '../../../context.ts';
import { getHostFacts, type Facts, type HostFacts } from '../../../look/facts.ts';
import type { Goal } from '../../goal.ts';
import { listProblemsOnNodes, listNodeNames } from '../nodes.ts';

/** The goal that Corosync has the second ring of the region file. A new cluster has both rings from the start. */
export function buildSecondRingPresentGoals(context: RegionContext): Goal[] {
  const ring = listSecondRingAddresses(context.spec);
  if (ring.length === 0) return [];
  const has = (facts: Facts, name: string, of: { name: string; address: string }) =>
    getHostFacts(facts, name).corosync?.nodes.some(
      ({ name: at, second = '' }) => isSameNode(at, of.name) && isSameAddress(second, of.address),
    ) === true;
  return [
    {
      id: 'cluster/second-ring',
      title: `Corosync has a second ring (${ring.map(({ address }) => address).join(', ')})`,
      lacks: (facts) =>
        listProblemsOnNodes(listNodeNames(context), facts, (_, name) =>
          ring.every((one) => has(facts, name, one)) ? [] : ['corosync.conf has no second ring'],
        ),
      commands: () => [{ on: context.layout.first.name, summary: 'add the second ring', run: pcs.linkAddArgv(ring) }],
      withinSeconds: 30,
    },
  ];
}

export const quorumDeviceUnit = 'corosync-qdevice.service';

function areWatchdogTimeouts(found: Readonly<Record<string, string>> = {}): boolean {
  const wanted = Object.entries(quorumDeviceTimeouts);
  return Object.keys(found).length === wanted.length && wanted.every(([name, value]) => getOwn(found, name) === value);
}

/** Whether the node has a quorum device with other timeouts than those for a watchdog. */
export const hasSlowQuorumDevice = ({ corosync }: HostFacts): boolean =>
  corosync?.device !== undefined && !areWatchdogTimeouts(corosync.deviceTimeouts);

/** The goals that pcs is authenticated with the quorum device's host, and that the cluster uses the device. */
export function buildQuorumDevicePresentGoals({ spec, layout, passwords }: RegionContext): Goal[] {
  const { quorum } = spec;
  if (quorum === undefined) return [];
  const { host, address, algorithm } = quorum;
  const first = layout.first.name;
  const all = spec.nodes.map(({ name }) => name);
  const device = (facts: Facts) => getHostFacts(facts, first).corosync?.device;
  const timeouts = spec.fencing.watchdog && quorumDeviceTimeouts;
  const isTooSlow = (facts: Facts) =>
    timeouts !== undefined && all.some((name) => hasSlowQuorumDevice(getHostFacts(facts, name)));
  const lacking = (facts: Facts): string[] => {
    const found = device(facts);
    if (found?.host !== host || found.algorithm !== algorithm)
      return [
        `${first}: corosync.conf has ${found === undefined ? 'no quorum device' : `${found.host} (${found.algorithm})`}`,
      ];
    if (isTooSlow(facts)) return ['the timeouts of the quorum device do not suit the watchdog'];
    return listProblemsOnNodes(all, facts, ({ units }) =>
      units[quorumDeviceUnit]?.active === true ? [] : [`${quorumDeviceUnit} does not run`],
    );
  };
  return [
    {
      id: 'cluster/quorum-host',
      title: `pcs on ${first} is authenticated with ${host}`,
      lacks: (facts) =>
        getHostFacts(facts, first).authenticated.includes(host) ? [] : [`${first} has no pcs token for ${host}`],
      commands: () => [
        {
          on: first,
          summary: `authenticate ${host}`,
          run: pcs.hostAuthArgv([{ name: host, address }]),
          input: `${passwords.quorum}\n`,
        },
      ],
    },
    {
      id: 'cluster/quorum-device',
      title: `the cluster has a quorum device at ${host} (${algorithm})`,
      lacks: lacking,
      commands: (facts) => {
        const found = device(facts);
        if (found === undefined)
          return [
            {
              on: first,
              summary: 'add the quorum device',
              run: pcs.quorumDeviceAddArgv(host, algorithm, timeouts ?? newDeviceTimeouts),
            },
          ];
        if (found.host !== host || found.algorithm !== algorithm || isTooSlow(facts))
          return [
            {
              on: first,
              summary: 'change the quorum device',
              run: pcs.quorumDeviceUpdateArgv(host, algorithm, timeouts),
            },
          ];
        return all
          .filter((name) => getHostFacts(facts, name).units[quorumDeviceUnit]?.active !== true)
          .map((name) => ({
            on: name,
            summary: `start ${quorumDeviceUnit}`,
            run: ['systemctl', 'enable', '--now', quorumDeviceUnit] as const,
          }));
      },
      withinSeconds: 30,
    },
  ];
}

/** The goal that the quorum device prefers the primary. An administrator's heuristics stay as they are, because all tests must pass together. */
export function buildPrimaryPreferredGoals({ spec, layout }: RegionContext): Goal[] {
  if (spec.quorum === undefined) return [];
  const first = layout.first.name;
  const wanted = listQuorumHeuristics(spec);
  const lacks = (facts: Facts): string[] => {
    const found = getHostFacts(facts, first).corosync?.heuristics ?? {};
    const isForeign = Object.keys(found).some((name) => name.startsWith('exec_') && name !== primaryHeuristic);
    const isWanted = Object.entries(wanted).every(([name, value]) => getOwn(found, name) === value);
    return isForeign || isWanted
      ? []
      : [`${first}: corosync.conf lacks the heuristic ${primaryHeuristic} for the virtual IP`];
  };
  return [
    {
      id: 'cluster/quorum-heuristic',
      title: 'in a split, the quorum device votes for the primary',
      lacks,
      commands: () => [
        { on: first, summary: 'set the quorum device’s heuristic', run: pcs.quorumHeuristicsArgv(wanted) },
      ],
      withinSeconds: 30,
    },
  ];
}
