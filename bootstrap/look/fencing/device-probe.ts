// The part of the probe script that asks the fence devices for the state of each machine. The list of a device only
// explains a failure. Pacemaker does not need it, it has no UUIDs or paths, and some devices cannot produce it.
import { formatCommandLine } from '../../../lib/host/processes/shell.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { formatAgentCommand, powerOffExitCode, type AgentCall } from '../../../lib/pacemaker/fencing/agent-call.ts';
import {
  findFixedMachine,
  reportsState,
  splitPlugs,
  usesDisk,
  type Device,
} from '../../../lib/pacemaker/fencing/device.ts';
import type { RegionContext } from '../../context.ts';
import { listFenceDevices, toPacemakerDevice, type FenceDevice } from '../../../region/inventory/fence-devices.ts';
import { decodeBase64, type ScriptOutput } from '../../../lib/host/processes/script-output.ts';

/** The result of one call of a fence agent. `node` and `plug` are empty for a call without a target. */
export type FenceAnswer = {
  readonly device: string;
  readonly node: string;
  readonly plug: string;
  readonly code: number;
  /** The end of the agent's output, which may have secrets. */
  readonly output: string;
  /** After a failure, the machines that the device lists. */
  readonly listed: readonly string[];
  readonly seconds: number;
};

const callSeconds = 90;
/** The exit code of timeout(1) for an agent that took longer. */
export const timeoutExitCode = 124;

// report_fence CODE DEVICE NODE PLUG fails if the device does not answer at all. Further logins might lock the account.
const reportFunction = `report_fence() {
  seconds=$(($(date +%s) - began)) listed=
  case $1 in 0 | ${powerOffExitCode} | ${timeoutExitCode}) ;; *) listed=$(list_machines 2>/dev/null) || listed= ;; esac
  printf 'fence %s %s %s' "$1" "$2" "$3"
  for text in "$4" "$(printf %s "$said" | tail -n 20)" "$listed"; do printf ' %s' "$(printf %s "$text" | base64 -w0)"; done
  echo " $seconds"
  [ "$1" = 0 ] || [ "$1" = ${powerOffExitCode} ] || [ -n "$listed" ]
}
`;

/** Returns the script, which has the passwords of the devices. */
export function formatFenceProbe(
  { spec, layout, passwords }: Pick<RegionContext, 'spec' | 'layout' | 'passwords'>,
  devices: readonly FenceDevice[] = listFenceDevices(spec),
): string {
  // fence_sbd fails on a disk that has no header yet. The look checks the sbd disks instead.
  if (spec.fencing.sbd !== undefined) return '';
  const probes = devices.map((one) => {
    const options = { ...one.options, ...getOwn(passwords.fenceOptions, one.name) };
    const device = { ...toPacemakerDevice({ ...one, options }), pacemaker: layout.pacemakerVersion };
    return formatDeviceProbe(addPassword(device, getOwn(passwords.fencing, one.name)), one);
  });
  return reportFunction + probes.join('');
}

/**
 * An agent removes double quotes around an option, but not around the output of the `password_script` that it will have
 * later.
 */
function addPassword(device: Device, password: string | undefined): Device {
  if (password === undefined) return device;
  return { ...device, attributes: { ...device.attributes, password: password.replace(/^".*"$/, '"$&"') } };
}

function formatDeviceProbe(device: Device, targets: FenceDevice): string {
  const list = targets.machines === undefined ? 'false' : formatAgentCommand({ device, action: 'list' }, callSeconds);
  const calls = listCalls(device, targets).map((call) => {
    const about = formatCommandLine([device.id, call.node ?? '', call.plug ?? '']);
    return `{ began=$(date +%s); said=$( ${formatAgentCommand(call, callSeconds)} 2>&1); report_fence $? ${about}; }`;
  });
  return `list_machines() { ${list}; }\n${calls.join(' &&\n')}\n`;
}

function listCalls(device: Device, { machines, nodes }: FenceDevice): readonly AgentCall[] {
  // fence_scsi derives a node's key from the cluster, which does not exist yet.
  if (!reportsState(device) || (usesDisk(device) && machines === undefined)) return [{ device, action: 'monitor' }];
  return nodes.flatMap((node) =>
    splitPlugs(device, findFixedMachine(device) ?? getOwn(machines, node) ?? node).map((plug): AgentCall => ({
      device,
      action: 'status',
      node,
      plug,
    })),
  );
}

export function parseFenceAnswers(script: ScriptOutput): readonly FenceAnswer[] {
  return script.all('fence').map((line) => {
    const [code, device = '', node = '', ...texts] = line.split(' ');
    const [plug = '', output = '', list = ''] = texts.slice(0, 3).map(decodeBase64);
    // Each line of the list is NAME,ALIAS.
    return {
      device,
      node,
      plug,
      code: Number(code),
      output,
      listed: list.match(/^.+(?=,)/gm) ?? [],
      seconds: Number(texts[3]),
    };
  });
}
