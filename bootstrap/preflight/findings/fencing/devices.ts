// Findings about fence devices: invalid options, missing machines, and a missing delay that lets two nodes fence each
// other.
import { formatSuggestion } from '../../../../lib/config-file/values.ts';
import { findClosestWord } from '../../../../lib/host/did-you-mean.ts';
import { hideSecretsInSetting } from '../../../../lib/host/log.ts';
import { getOwn } from '../../../../lib/own-property.ts';
import { describeStorableValue } from '../../../../lib/pacemaker/dialect.ts';
import { powerOffExitCode } from '../../../../lib/pacemaker/fencing/agent-call.ts';
import { summariseAgentError } from '../../../../lib/pacemaker/fencing/agent-error.ts';
import { usesDisk } from '../../../../lib/pacemaker/fencing/device.ts';
import { fitsHostMap, formatHostMap } from '../../../../lib/pacemaker/fencing/host-map.ts';
import {
  listSharedMachines,
  listUnsafeOptions,
  type DeviceUse,
} from '../../../../lib/pacemaker/fencing/power/hazards.ts';
import { findSlowAnswer, listShortTimeouts } from '../../../../lib/pacemaker/fencing/timeout.ts';
import { describeExpectedValue, type FenceMetadata } from '../../../../lib/pacemaker/fencing/metadata.ts';
import { listSecrets, type RegionContext } from '../../../context.ts';
import { listFenceDevices, toPacemakerDevice, type FenceDevice } from '../../../../region/inventory/fence-devices.ts';
import { timeoutExitCode } from '../../../../lib/host/processes/exec.ts';
import type { FenceAnswer } from '../../../fencing/device-probe.ts';
import type { Message } from '../../../../region/messages.ts';
import type { RegionSpec } from '../../../../region/file/schema.ts';
import type { Survey } from '../../../hosts/survey.ts';

function listUses(given: FenceDevice): readonly DeviceUse[] {
  const device = toPacemakerDevice(given);
  return given.nodes.map((node) => {
    const plug = getOwn(given.machines, node) ?? node;
    return { node, device: { ...device, attributes: { ...device.attributes, plug } } };
  });
}

/**
 * Finds devices that would not fence, although they answer. A region file with such a device stays readable, so that
 * the commands for a running region keep working.
 */
export function listHazardFindings(devices: readonly FenceDevice[]): Message[] {
  return [
    ...listSharedMachines(devices.flatMap(listUses)).map(({ device, machine, nodes }): Message => ({
      code: 'FENCING_SHARED',
      device,
      machine,
      nodes: nodes.join(' and '),
    })),
    ...listUnsafeOptions(devices.map(toPacemakerDevice)).map(({ device, option, value, safe, because }): Message => ({
      code: 'FENCING_OPTION_WRONG',
      device,
      option,
      problem: `is ${value}, but must be ${safe}, because ${because}`,
    })),
  ];
}

/**
 * Returns findings about the fence devices in the region file: invalid options, a missing delay, unchecked TLS
 * certificates.
 */
export function listFenceDeviceFindings(spec: RegionSpec, surveys: readonly Survey[]): Message[] {
  const devices = listFenceDevices(spec);
  const versions = [...new Set(surveys.flatMap((survey) => survey.versions['pacemaker'] ?? []))];
  const metadata = (agent: string) =>
    surveys.map(({ fenceAgents }) => getOwn(fenceAgents, agent)).find((one) => one !== undefined);
  return [
    ...devices.flatMap((device) => listOptionFindings(device, metadata(device.agent))),
    ...devices.flatMap((device) => listMachineNameFindings(device, versions)),
    ...devices.flatMap((device) => versions.flatMap((version) => listUnstorableValueFindings(device, version))),
    ...listHazardFindings(devices),
    ...listTimeoutNotes(spec, devices),
    ...(risksFenceRace(spec, devices) ? [{ code: 'FENCE_RACE' } as const] : []),
    ...(devices.some(({ options }) => isTrueOption(options['ssl_insecure']))
      ? [{ code: 'FENCING_UNCHECKED_TLS' } as const]
      : []),
  ];
}

function listMachineNameFindings({ name: device, machines = {} }: FenceDevice, versions: readonly string[]): Message[] {
  return Object.values(machines).flatMap((machine): Message[] => {
    const version = versions.find((one) => !fitsHostMap(machine, one));
    return version === undefined ? [] : [{ code: 'FENCING_MACHINE_NAME', device, machine, version }];
  });
}

function listUnstorableValueFindings(
  { name: device, options, machines = {} }: FenceDevice,
  version: string,
): Message[] {
  return Object.entries({ ...options, hosts: formatHostMap(machines, version) }).flatMap(
    ([option, given]): Message[] => {
      const storable = describeStorableValue(given, version);
      if (storable === undefined) return [];
      const problem = `is ${hideSecretsInSetting(option, given)}, but must be ${storable}, because Pacemaker ${version} cannot store it otherwise`;
      return [{ code: 'FENCING_OPTION_WRONG', device, option, problem }];
    },
  );
}

/** A short timeout is intended where the watchdog is the next level. */
function listTimeoutNotes({ fencing }: RegionSpec, devices: readonly FenceDevice[]): Message[] {
  if (fencing.watchdog !== undefined) return [];
  return listShortTimeouts(devices.map(toPacemakerDevice)).map((short) => ({ code: 'FENCING_GIVES_UP', ...short }));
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
 * Compares the options of a fence device with the agent's metadata. Without this check, an invalid option would show
 * only when Pacemaker has to fence a node.
 */
function listOptionFindings(
  { name: device, agent, options }: FenceDevice,
  metadata: FenceMetadata | undefined,
): Message[] {
  if (metadata === undefined || metadata.options.length === 0) return [];
  const names = metadata.options.map(({ name }) => name);
  // Options that start with pcmk_ belong to Pacemaker. Unlike the agents, pcs does not accept - for _ in a name.
  const own = Object.entries(options).filter(([option]) => !option.startsWith('pcmk_'));
  const has = (option: string) => own.some(([name]) => name === option);
  const missing = metadata.options.filter(
    ({ name, required, deprecated, obsoletes }) =>
      required && !deprecated && !automaticOptionPattern.test(name) && !has(name) && !has(obsoletes ?? ''),
  );
  const findProblem = (option: string, value: string): string | undefined => {
    const known = metadata.options.find(({ name }) => name === option);
    if (known === undefined)
      return `is unknown to ${agent}${formatSuggestion(findClosestWord(option.replaceAll('-', '_'), names))}`;
    const expected = describeExpectedValue(known, value);
    return expected === undefined ? undefined : `is ${value}, but must be ${expected}`;
  };
  return [
    ...own.map(([option, value]) => ({ option, problem: findProblem(option, value) })),
    ...missing.map(({ name }) => ({ option: name, problem: `is missing, and ${agent} requires it` })),
  ].flatMap(({ option, problem }) =>
    problem === undefined ? [] : { code: 'FENCING_OPTION_WRONG', device, option, problem },
  );
}

/** Judges what the fence devices have answered to this host. */
export function listDeviceAnswerFindings(
  context: RegionContext,
  host: string,
  answers: readonly FenceAnswer[],
): Message[] {
  return [...listFailedAnswers(context, host, answers), ...listSlowAnswers(context.spec, host, answers)];
}

/** A node fences only the others. */
function listSlowAnswers(spec: RegionSpec, host: string, answers: readonly FenceAnswer[]): Message[] {
  if (spec.fencing.watchdog !== undefined) return [];
  return listFenceDevices(spec)
    .map(toPacemakerDevice)
    .flatMap((device): Message[] => {
      const answer = answers.find((one) => one.device === device.id && one.code === 0 && one.node !== host);
      const short = answer && findSlowAnswer(device, answer.seconds);
      return short === undefined ? [] : [{ code: 'FENCING_SLOW_ANSWER', host, ...short }];
    });
}

/** Returns a finding for each query that has failed, or has not found a running machine. */
function listFailedAnswers(context: RegionContext, host: string, answers: readonly FenceAnswer[]): Message[] {
  const disks = listFenceDevices(context.spec).map(toPacemakerDevice).filter(usesDisk);
  return answers
    .filter(({ code }) => code !== 0)
    .flatMap(({ device, node, plug: machine, code, output, listed }): Message[] => {
      if (code === powerOffExitCode && node !== '')
        return disks.some(({ id }) => id === device)
          ? []
          : [{ code: 'FENCING_MACHINE_OFF', host, device, node, machine }];
      if (listed.length > 0 && !listed.includes(machine)) {
        const problem = `has no machine "${machine}" for ${node}; the device lists ${listed.slice(0, 10).join(', ')}`;
        return [{ code: 'FENCING_MACHINE_WRONG', host, device, problem }];
      }
      const cause = summariseAgentError(output, listSecrets(context)) ?? describeExitCode(code);
      const because = node === '' ? cause : `${cause} (asked for "${machine}")`;
      return [{ code: 'FENCE_DEVICE_FAILED', host, device, because }];
    });
}

const describeExitCode = (code: number): string =>
  code === timeoutExitCode ? 'the agent timed out' : `the agent exited with code ${code}`;
