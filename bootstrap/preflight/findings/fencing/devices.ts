// Findings about fence devices: invalid options, missing machines, and a missing delay that lets two nodes fence each other.
import { findClosestWord } from '../../../../lib/host/did-you-mean.ts';
import { maskSecrets } from '../../../../lib/host/log.ts';
import { getOwn } from '../../../../lib/own-property.ts';
import { describeExpectedValue, type FenceMetadata } from '../../../../lib/pacemaker/fencing/metadata.ts';
import type { RegionContext } from '../../../context.ts';
import { listSecrets } from '../../../secrets.ts';
import { listFenceDevices, type FenceDevice } from '../../../inventory/fence-devices.ts';
import type { HostProbe } from '../../../look/probe.ts';
import type { Message } from '../../../messages/messages.ts';
import type { RegionSpec } from '../../../region-file/schema.ts';
import type { Survey } from '../../../inventory/survey.ts';

/** Returns findings about the fence devices in the region file: invalid options, a missing delay, unchecked TLS certificates. */
export function listFenceDeviceFindings(spec: RegionSpec, surveys: readonly Survey[]): Message[] {
  const devices = listFenceDevices(spec);
  const metadata = (agent: string) =>
    surveys.map(({ fenceAgents }) => getOwn(fenceAgents, agent)).find((one) => one !== undefined);
  return [
    ...devices.flatMap((device) => listOptionFindings(device, metadata(device.agent))),
    ...(risksFenceRace(spec, devices) ? [{ code: 'FENCE_RACE' } as const] : []),
    ...(devices.some(({ options }) => isTrueOption(options['ssl_insecure']))
      ? [{ code: 'FENCING_UNCHECKED_TLS' } as const]
      : []),
  ];
}

/** Whether two nodes that lose their connection would fence each other, because no fence device has a delay. */
function risksFenceRace({ nodes, fencing, quorum }: RegionSpec, devices: readonly FenceDevice[]): boolean {
  const waits = devices.some(({ options }) => 'pcmk_delay_max' in options || 'pcmk_delay_base' in options);
  return nodes.length === 2 && quorum === undefined && fencing.delay === 0 && !waits;
}

const isTrueOption = (value: string | undefined): boolean =>
  ['1', 'true', 'on', 'yes'].includes((value ?? '').toLowerCase());

/** Options of fence agents that cfha or Pacemaker sets itself, so the region file need not have them. */
const automaticOptionPattern = /^(action|plug|port|nodename|(passwd|password)(_script)?)$/;

/**
 * Compares the options of a fence device with the agent's metadata. Without this check, an invalid option would show only when Pacemaker
 * has to fence a node.
 */
function listOptionFindings(
  { name: device, agent, options }: FenceDevice,
  metadata: FenceMetadata | undefined,
): Message[] {
  if (metadata === undefined || metadata.options.length === 0) return [];
  const names = metadata.options.map(({ name }) => name);
  // Fence agents treat - and _ in the name of an option as the same character. Options that start with pcmk_ belong to Pacemaker, not to
  // the agent, and are skipped.
  const plain = (option: string) => option.replaceAll('-', '_');
  const own = Object.entries(options).filter(([option]) => !option.startsWith('pcmk_'));
  const has = (option: string) => own.some(([name]) => plain(name) === option);
  const missing = metadata.options.filter(
    ({ name, required, deprecated, obsoletes }) =>
      required && !deprecated && !automaticOptionPattern.test(name) && !has(name) && !has(obsoletes ?? ''),
  );
  return [
    ...own.flatMap(([option, value]): Message[] => {
      const known = metadata.options.find(({ name }) => name === plain(option));
      if (known === undefined) {
        const meant = findClosestWord(option, names);
        return [
          {
            code: 'FENCING_OPTION_UNKNOWN',
            agent,
            option,
            near: meant === undefined ? '' : `; did you mean ${meant}?`,
          },
        ];
      }
      const expected = describeExpectedValue(known, value);
      return expected === undefined ? [] : [{ code: 'FENCING_OPTION_WRONG', device, option, value, expected }];
    }),
    ...missing.map(({ name }): Message => ({ code: 'FENCING_OPTION_MISSING', device, agent, option: name })),
  ];
}

/** Returns a finding for each fence device that does not answer this host, and for each machine name that a device does not list. */
export function listDeviceAnswerFindings(
  context: RegionContext,
  host: string,
  answers: HostProbe['fencing'],
): Message[] {
  return listFenceDevices(context.spec).flatMap(({ name, machines = {} }): Message[] => {
    const answer = getOwn(answers, name);
    if (answer === undefined) return [];
    // An agent's error may quote a command line with the device's password.
    if ('failed' in answer)
      return [
        { code: 'FENCING_FAILED', host, device: name, because: maskSecrets(answer.failed, listSecrets(context)) },
      ];
    const found = answer.machines.slice(0, 10).join(', ') || 'none';
    return Object.entries(machines)
      .filter(([, machine]) => !answer.machines.includes(machine))
      .map(([node, machine]) => ({ code: 'FENCING_UNKNOWN', host, device: name, machine, node, found }));
  });
}
