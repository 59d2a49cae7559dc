// The goals that every node has the vote of the quorum device. Each installation of qnetd has its own CA, so another
// host needs new certificates on the nodes. All nodes are online during these goals, and keep quorum without the
// device.
import * as pcs from '../../../lib/pacemaker/pcs.ts';
import { getOwn } from '../../../lib/own-property.ts';
import type { RegionContext } from '../../context.ts';
import { listProblemsOnNodes, listNodeNames, systemctlCommand } from '../../engine/requirements.ts';
import { sbdUnit } from '../../fencing/sbd/settings.ts';
import { newDeviceTimeouts } from '../../../region/inventory/quorum-device.ts';
import { quorumDeviceTimeouts } from '../../../region/inventory/watchdog-level.ts';
import { getHostFacts, type CorosyncFacts, type Facts, type HostFacts } from '../../look/facts.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import type { Command, Goal } from '../../engine/goal.ts';

type DeviceContext = RegionContext & { readonly quorum: NonNullable<RegionSpec['quorum']> };

export const quorumDeviceUnit = 'corosync-qdevice.service';

function areWatchdogTimeouts(found: Readonly<Record<string, string>> = {}): boolean {
  const wanted = Object.entries(quorumDeviceTimeouts);
  return Object.keys(found).length === wanted.length && wanted.every(([name, value]) => getOwn(found, name) === value);
}

/** Whether the node has a quorum device with other timeouts than those for a watchdog. */
export const hasSlowQuorumDevice = ({ corosync }: HostFacts): boolean =>
  corosync?.device !== undefined && !areWatchdogTimeouts(corosync.deviceTimeouts);

/** The goals that pcs is authenticated with the quorum device's host, and that the device votes. */
export function buildQuorumDevicePresentGoals(region: RegionContext): Goal[] {
  const { quorum } = region.spec;
  if (quorum === undefined) return [];
  const context = { ...region, quorum };
  const { host, algorithm } = quorum;
  const first = region.layout.first.name;
  return [
    {
      id: 'cluster/quorum-host',
      title: `pcs on ${first} is authenticated with ${host}`,
      lacks: (facts) =>
        getHostFacts(facts, first).authenticated.includes(host) ? [] : [`${first} has no pcs token for ${host}`],
      commands: () => [authenticateCommand(context, first)],
    },
    {
      id: 'cluster/quorum-device',
      title: `the cluster has a quorum device at ${host} (${algorithm})`,
      lacks: (facts) => listLacks(context, facts),
      commands: (facts) => listCommands(context, facts),
      withinSeconds: 60,
    },
  ];
}

/** Returns the commands that give a cluster its first quorum device. The cluster need not run. */
export function listDeviceAddCommands(context: DeviceContext): Command[] {
  return [authenticateCommand(context, context.layout.first.name), addCommand(context)];
}

const getCorosync = ({ layout }: RegionContext, facts: Facts) => getHostFacts(facts, layout.first.name).corosync;
const findWatchdogTimeouts = ({ spec }: RegionContext) => spec.fencing.watchdog && quorumDeviceTimeouts;
const runsDaemon = ({ units }: HostFacts): boolean => units[quorumDeviceUnit]?.active === true;

/** pcs enables the daemon only on a node where Corosync is enabled already. */
const listNodesToEnable = (context: DeviceContext, facts: Facts): string[] =>
  listNodeNames(context).filter((name) => getHostFacts(facts, name).units[quorumDeviceUnit]?.enabled !== true);

function listLacks(context: DeviceContext, facts: Facts): string[] {
  const difference = findDifference(context, facts);
  const lacks =
    difference === undefined
      ? [
          ...listProblemsOnNodes(context, facts, (host) => listVoteProblems(context, host)),
          ...listNodesToEnable(context, facts).map((name) => `${name}: ${quorumDeviceUnit} is not enabled`),
        ]
      : [difference];
  return mustAddAgain(context, facts) && isNeededBySbd(context, facts)
    ? [...lacks, 'while sbd is enabled, new certificates for the quorum device need pcs 0.11.5']
    : lacks;
}

/** Returns how corosync.conf differs from the region file. */
function findDifference(context: DeviceContext, facts: Facts): string | undefined {
  const { quorum, layout } = context;
  const found = getCorosync(context, facts)?.device;
  if (found === undefined) return `${layout.first.name}: corosync.conf has no quorum device`;
  if (found.host !== quorum.host || found.algorithm !== quorum.algorithm)
    return `${layout.first.name}: corosync.conf has ${found.host} (${found.algorithm})`;
  const isSlow = listNodeNames(context).some((name) => hasSlowQuorumDevice(getHostFacts(facts, name)));
  return isSlow && findWatchdogTimeouts(context)
    ? 'the timeouts of the quorum device do not suit the watchdog'
    : undefined;
}

function listVoteProblems({ quorum }: DeviceContext, host: HostFacts): string[] {
  if (!runsDaemon(host)) return [`${quorumDeviceUnit} does not run`];
  const vote = host.deviceVote;
  if (vote === undefined) return [];
  if (vote.host !== quorum.host)
    return [`the quorum device gives no vote: not connected to corosync-qnetd on ${quorum.host}`];
  return vote.isCast ? [] : [`the quorum device gives no vote, although ${quorum.host} is connected`];
}

const listNodesWithoutVote = (context: DeviceContext, facts: Facts): string[] =>
  listNodeNames(context).filter((name) => listVoteProblems(context, getHostFacts(facts, name)).length > 0);

function listCommands(context: DeviceContext, facts: Facts): Command[] {
  const { quorum, layout, dialect } = context;
  const corosync = getCorosync(context, facts);
  if (corosync?.device === undefined) return [addCommand(context)];
  if (mustAddAgain(context, facts)) return isNeededBySbd(context, facts) ? [] : listAddAgainCommands(context, corosync);
  const nodes = listNodesWithoutVote(context, facts);
  const renew = (on: string): Command[] => [
    // A host that was installed again has forgotten pcs's token too.
    authenticateCommand(context, on),
    {
      on,
      summary: `get a certificate from ${quorum.host}`,
      run: pcs.quorumCertificateArgv(quorum.host, corosync.name),
    },
  ];
  // pcs restarts the daemons after a change.
  const change: Command = {
    on: layout.first.name,
    summary: 'change the quorum device',
    run: pcs.quorumDeviceUpdateArgv(quorum.host, quorum.algorithm, findWatchdogTimeouts(context)),
  };
  return [
    ...(dialect.renewsDeviceCertificate ? nodes.flatMap(renew) : []),
    ...listNodesToEnable(context, facts).map((on) => systemctlCommand(on, 'enable', quorumDeviceUnit)),
    ...(findDifference(context, facts) === undefined
      ? nodes.map((on) => systemctlCommand(on, 'restart', quorumDeviceUnit))
      : [change]),
  ];
}

/** An older pcs issues certificates only when it adds the device. */
function mustAddAgain(context: DeviceContext, facts: Facts): boolean {
  const found = getCorosync(context, facts)?.device;
  if (found === undefined || context.dialect.renewsDeviceCertificate) return false;
  return (
    found.host !== context.quorum.host ||
    listNodesWithoutVote(context, facts).some((name) => runsDaemon(getHostFacts(facts, name)))
  );
}

/**
 * Whether pcs would stop the device, and then fail to remove it: its substitute for sbd, auto_tie_breaker, needs a
 * stopped cluster.
 */
function isNeededBySbd({ spec, layout }: RegionContext, facts: Facts): boolean {
  const { units, sbdUse } = getHostFacts(facts, layout.first.name);
  return spec.nodes.length % 2 === 0 && units[sbdUnit]?.enabled === true && sbdUse !== 'disks';
}

function listAddAgainCommands(context: DeviceContext, { deviceTimeouts, heuristics }: CorosyncFacts): Command[] {
  const on = context.layout.first.name;
  return [
    authenticateCommand(context, on),
    { on, summary: 'remove the quorum device', run: pcs.quorumDeviceRemoveArgv },
    addCommand(context, deviceTimeouts),
    ...(heuristics === undefined
      ? []
      : [{ on, summary: 'restore the quorum device’s heuristics', run: pcs.quorumHeuristicsArgv(heuristics) }]),
  ];
}

function addCommand(context: DeviceContext, timeouts: Readonly<Record<string, string>> = newDeviceTimeouts): Command {
  const { host, algorithm } = context.quorum;
  const run = pcs.quorumDeviceAddArgv(host, algorithm, findWatchdogTimeouts(context) ?? timeouts);
  return { on: context.layout.first.name, summary: 'add the quorum device', run };
}

function authenticateCommand({ quorum: { host, address }, passwords }: DeviceContext, on: string): Command {
  return {
    on,
    summary: `authenticate ${host}`,
    run: pcs.hostAuthArgv([{ name: host, address }]),
    input: `${passwords.quorum}\n`,
  };
}
