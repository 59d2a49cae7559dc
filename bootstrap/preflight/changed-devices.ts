// Tests a fence device before a running region gets its new options, machines or password. A mistake would end the
// region's fencing.
import { callNode, type Hosts } from '../../lib/host/hosts.ts';
import { getOwn } from '../../lib/own-property.ts';
import type { RegionContext } from '../context.ts';
import { listFenceDevices, listFenceSecretPaths, type FenceDevice } from '../../region/inventory/fence-devices.ts';
import { findClusterFacts, type Facts } from '../look/facts.ts';
import { buildFenceProbe, fenceProbeCall } from '../fencing/device-probe.ts';
import { findStrangers } from '../fencing/comparison.ts';
import { isNote, type Message } from '../../region/messages.ts';
import { buildDesiredConfiguration } from '../cluster/cib/desired-configuration.ts';
import { listDeviceAnswerFindings } from './findings/fencing/devices.ts';
import type { PreflightInput } from './preflight.ts';
import { findParameterDifferences } from '../cluster/cib/configuration-differences.ts';

function hasNewOptions({ name }: FenceDevice, { spec, layout }: RegionContext, facts: Facts): boolean {
  const wanted = buildDesiredConfiguration(spec, layout).resources.find(({ id }) => id === name);
  const found = getOwn(findClusterFacts(facts)?.configuration.resources, name);
  return wanted !== undefined && (found === undefined || findParameterDifferences(wanted, found).length > 0);
}

function hasNewSecret(device: FenceDevice, { secretFiles }: RegionContext, facts: Facts): boolean {
  return secretFiles
    .filter(({ path }) => listFenceSecretPaths(device).includes(path))
    .some(({ path, sha256 }) => Object.values(facts.hosts).some(({ files }) => getOwn(files, path)?.sha256 !== sha256));
}

/** Asks each new or changed device from the nodes that have no `probes` yet, and compares its machines. */
export async function probeChangedDevices(
  context: RegionContext,
  hosts: Hosts,
  { facts, probes }: Pick<PreflightInput, 'facts' | 'probes'>,
): Promise<Message[]> {
  const changed = listFenceDevices(context.spec).filter(
    (device) => hasNewOptions(device, context, facts) || hasNewSecret(device, context, facts),
  );
  if (changed.length === 0 || context.adoption === 'release') return [];
  const request = buildFenceProbe(context, changed);
  const probe = async (host: string): Promise<Message[]> =>
    listDeviceAnswerFindings(
      context,
      host,
      await callNode(hosts, { on: host, seconds: Infinity }, fenceProbeCall, request),
    );
  const unprobed = Object.keys(facts.hosts).filter((host) => !Object.hasOwn(probes, host));
  const findings = (await Promise.all(unprobed.map(probe))).flat();
  const hasFailed = Object.values(probes).some((one) => one?.fencing.some(({ code }) => code !== 0));
  if (hasFailed || findings.some((one) => !isNote(one))) return findings;
  return [...findings, ...(await findStrangers(context, hosts, { nodes: Object.keys(facts.hosts), devices: changed }))];
}
