// Lets clients reach a new primary before IPaddr2 has started. An early address is a virtual IP with the prefix 32,
// which the kernel removes after a few seconds. IPaddr2 adds its own beside it. docs/decisions/0065.
import { networkInterfaces } from 'node:os';
import { isExecutableFile } from '../../lib/host/files/disk.ts';
import { findEnclosingNetwork, isInNetwork } from '../../lib/host/network/address.ts';
import type { Argv } from '../../lib/host/processes/exec.ts';
import type { PrimaryAddress } from '../../lib/pacemaker/placement/primary-addresses.ts';
import { describeProgramExit, type NamedStep, type StepOutcome } from '../act/outcome.ts';
import type { ActionContext } from '../context.ts';
import type { EarlyAddress } from '../steps.ts';

const lifetime = ['valid_lft', '5', 'preferred_lft', '5'];
const timeoutMs = 1000;

function listDevices(has: (cidr: string) => boolean): readonly string[] {
  const labels = Object.entries(networkInterfaces())
    .filter(([, all = []]) => all.some(({ internal, cidr }) => !internal && has(cidr ?? '')))
    .map(([label]) => label.replace(/:.*/, ''));
  return [...new Set(labels)];
}

/** Returns the address with the device that IPaddr2 will choose; none unless a single device is in its network. */
export function placeEarlyAddress({
  address,
  attributes: { cidr_netmask: prefix = '', nic },
}: PrimaryAddress): readonly EarlyAddress[] {
  const [device, ...others] = listDevices((cidr) => cidr.endsWith(`/${prefix}`) && isInNetwork(address, cidr));
  return device !== undefined && others.length === 0 && (nic ?? device) === device ? [{ address, device }] : [];
}

export function findEarlyAddress({ address }: PrimaryAddress): readonly EarlyAddress[] {
  return listDevices((cidr) => cidr === findEnclosingNetwork(address)).map((device) => ({ address, device }));
}

function listAddingCommands({ address, device }: EarlyAddress): readonly Argv[] {
  const sender =
    ['libexec', 'lib', 'lib64'].map((one) => `/usr/${one}/heartbeat/send_arp`).find(isExecutableFile) ?? 'send_arp';
  const once = ['-i', '10', '-r', '1', '-p', `/run/cfpgsql-arp-${address}.pid`];
  return [
    ['ip', 'address', 'replace', findEnclosingNetwork(address), 'dev', device, ...lifetime],
    [sender, ...once, device, address, 'auto', 'not_used', 'not_used'],
  ];
}

/** A failure is only a warning: IPaddr2 follows anyway, and so does the end of the lifetime. */
export async function executeEarlyAddressStep(
  step: NamedStep<'add early address' | 'remove early address'>,
  { exec }: ActionContext,
): Promise<StepOutcome> {
  const removal: Argv = ['ip', 'address', 'delete', findEnclosingNetwork(step.address), 'dev', step.device];
  for (const argv of step.do === 'add early address' ? listAddingCommands(step) : [removal]) {
    const result = await exec({ argv, timeoutMs });
    if (result.code !== 0)
      return { remark: { code: 'STEP_FAILED', step: step.do, message: describeProgramExit(result) } };
  }
  return {};
}
