// The drill in which the primary's host is lost together with its fence devices. The host is cut off, not switched off.
// That looks the same to the other nodes, and also shows that the old primary ends before the new one begins.
import { formatCommandLine, quoted } from '../../../lib/host/processes/shell.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { resolveNames } from '../../../lib/node/facts/network.ts';
import { listFenceDevices } from '../../../status/facts/cib-queries.ts';
import { endProgram, type StepProgram } from '../../drills/drill.ts';
import type { RegionBaseline, RegionDrill, RegionStep } from '../drill.ts';
import {
  buildBlockCorosyncCommand,
  buildFailoverWaitStep,
  buildRebootWaitStep,
  buildWriteWaitStep,
  listFenceDeviceHosts,
  corosyncRepair,
} from './steps.ts';

/**
 * The packets of sshd and of the quorum device pass, because cfha or that device may share a host with a fence device.
 */
const pathRules = [
  'add table inet cfha_verify',
  'add chain inet cfha_verify fence_path { type filter hook output priority -300; }',
  'add rule inet cfha_verify fence_path tcp sport 22 accept',
  'add rule inet cfha_verify fence_path tcp dport 5403 accept',
];

const formatDropRule = (address: string): string =>
  `add rule inet cfha_verify fence_path ${address.includes(':') ? 'ip6' : 'ip'} daddr ${address} drop`;

const blockQuorumDeviceCommand = 'nft add rule inet cfha_verify out tcp dport 5403 drop';

function buildBlockDevicesStep(s: RegionBaseline, on: string): RegionStep {
  const hosts = listFenceDeviceHosts(s).filter((host) => host !== '');
  const script: StepProgram = async ({ run }) => {
    const found = await resolveNames(({ argv }) => run(formatCommandLine(argv)), hosts);
    const unknown = hosts.find((host) => getOwn(found, host)?.length === 0);
    if (unknown !== undefined) return endProgram(1, `${unknown} has no address`);
    const rules = [...pathRules, ...Object.values(found).flat().map(formatDropRule)];
    return run(rules.map((rule) => formatCommandLine(['nft', rule])).join(' && '));
  };
  return { do: 'run', on, says: `packets from ${on} to the fence devices are dropped`, script };
}

/**
 * A device whose monitor has failed during the drill would otherwise stay stopped. A node that has just rebooted needs
 * no cleanup, and may refuse it.
 */
const buildDeviceCleanupCommands = ({ cib }: RegionBaseline, node: string): string[] =>
  listFenceDevices(cib).map(
    ({ id }) => `timeout 30 crm_resource --cleanup --resource=${quoted(id)} --node=${quoted(node)} >/dev/null 2>&1`,
  );

function refuseHostLoss(s: RegionBaseline): string | undefined {
  if (s.cib.view.watchdogFencing !== true) return 'the region has no watchdog level: see cfha explain HOST_LOSS_WAITS';
  const hosts = listFenceDeviceHosts(s);
  const open = listFenceDevices(s.cib).find(({ agent }, i) => hosts[i] === '' && agent !== 'stonith:fence_watchdog');
  return open && `the drill cannot block the fence device ${open.id}, which has no option ip`;
}

export const hostLossDrill: RegionDrill = {
  name: 'host',
  says: 'the primary’s host is lost together with its fence devices: the node resets itself, and only then is a standby promoted',
  breaks: 'packets to the fence devices are dropped on all nodes, and then the primary’s cluster traffic',
  clients: 'about forty seconds',
  undone: 'the firewall rules are removed, and the node boots by itself',
  source: 'fault 31 in docs/internals/faults.md',
  faults: [31],
  losesNode: true,
  refuse: refuseHostLoss,
  steps: (s) => [
    ...(listFenceDevices(s.cib).length === 0 ? [] : s.nodes.map((on) => buildBlockDevicesStep(s, on))),
    {
      do: 'run',
      on: s.primary,
      says: `${s.primary} is cut off from the cluster`,
      breaks: true,
      script: `${buildBlockCorosyncCommand(['in', 'out'])} && ${blockQuorumDeviceCommand}`,
    },
    buildFailoverWaitStep(s, 120 + s.gapLimits.nodeLoss),
    buildWriteWaitStep(),
    { do: 'undo', says: 'the firewall rules are removed' },
    buildRebootWaitStep(s.primary),
  ],
  undo: (s) =>
    s.nodes.map((on) => ({
      on,
      ...corosyncRepair,
      script: [corosyncRepair.script, ...buildDeviceCleanupCommands(s, on)].join('; '),
    })),
  expected: {
    primary: 'moves',
    rebooted: ({ primary }) => [primary],
    loss: 'async',
    gapSeconds: (s) => s.gapLimits.nodeLoss,
  },
  seconds: 300,
};
