// Runs the read-only tests of the preflight on all nodes at the same time: installed software, fence devices, clocks,
// sizes, settings and ports.
import { randomBytes } from 'node:crypto';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { findLastLine, findConnectionError, type Hosts } from '../../lib/host/hosts.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { calculateClockOffset, type ClockOffset } from './clocks.ts';
import { formatCapacityScript, parseCapacity, type Capacity } from '../survey/capacity.ts';
import { listSecondRingAddresses } from '../../region/inventory/virtual-ips.ts';
import type { RegionContext } from '../context.ts';
import { listFenceAgents } from '../../region/inventory/fence-devices.ts';
import type { SurveyResult } from '../preflight/findings/hosts.ts';
import {
  runPythonArgv,
  buildFirstRingTest,
  formatPortTest,
  parsePortResults,
  buildSecondRingTest,
  type PortResults,
  type PortTestNetwork,
} from './port-test.ts';
import { formatProbeScript, parseProbeOutput, type HostProbe } from './probe.ts';
import type { SettingChecksByHost } from '../preflight/findings/settings/settings.ts';
import { parseSchedulingDelay, schedulingDelayProgram } from './scheduling-delay.ts';
import { parseSettingCheck, formatSettingTest } from './setting-test.ts';
import { parseNodeSourceSupport, parseSourceFacts } from './source/source-facts.ts';
import { formatSourceSupportScript, formatSourceScript } from './source/source-script.ts';
import { parsePlaces, parseSourcePlacement } from './source/placement-facts.ts';
import { findPlacedWay, formatPlacementScript, formatPlacesScript } from './source/placement-script.ts';
import type { PlacementInspection } from '../preflight/findings/source/placement.ts';
import { selectSettingsToTest } from '../preflight/findings/source/settings.ts';
import { isSafeExtensionName, type SourceInspection } from '../preflight/findings/source/source.ts';
import type { Node, RegionSpec } from '../../region/file/schema.ts';
import { listRequiredPrograms, parseSurvey, formatSurveyScript } from '../survey/survey.ts';
import { formatMemoryScript } from '../memory/measurement.ts';

type HostNames = readonly string[];
const listNames = (nodes: readonly Node[]): HostNames => nodes.map(({ name }) => name);

/** Runs a shell script on a node of the region. */
export const runScript = (hosts: Hosts, name: string, script: string) =>
  hosts.run(name, { argv: ['sh', '-s'], input: script });

async function onEachNode<T>(names: HostNames, question: (name: string) => Promise<T>): Promise<Record<string, T>> {
  const answers = await Promise.all(names.map(async (name) => [name, await question(name)] as const));
  return Object.fromEntries(answers);
}

/** Returns each node's distribution, programs and versions (its survey), or why commands cannot run there as root. */
export async function surveyNodes(spec: RegionSpec, hosts: Hosts): Promise<Record<string, SurveyResult>> {
  // Only the survey shows whether a node needs semanage.
  const script = formatSurveyScript(
    [...listRequiredPrograms(spec), 'semanage'],
    listFenceAgents(spec),
    formatMemoryScript(spec),
  );
  return onEachNode(listNames(spec.nodes), async (name) => {
    const result = await runScript(hosts, name, script);
    try {
      return parseSurvey(result);
    } catch (error) {
      if (!(error instanceof OperationalError)) throw error;
      // ssh works, but the user cannot become root: sudo asks for a password or refuses.
      if (/^sudo: /m.test(result.stderr)) return { notRoot: findLastLine(result.stderr) ?? '' };
      return { unreachable: findConnectionError(result) ?? error.message };
    }
  });
}

/**
 * Tests the virtual IPs, disk space, fence devices and `postgres.source` on each node. This is not a Pacemaker probe.
 */
export function probeNodes(context: RegionContext, hosts: Hosts, names: HostNames): Promise<Record<string, HostProbe>> {
  const script = formatProbeScript(context);
  return onEachNode(names, async (name) => parseProbeOutput(await runScript(hosts, name, script)));
}

/** Tests on each node whether the installed PostgreSQL accepts `postgres.settings`. */
export async function testSettings(
  context: RegionContext,
  hosts: Hosts,
  names: HostNames,
): Promise<SettingChecksByHost> {
  if (Object.keys(context.spec.postgres.settings).length === 0) return {};
  const script = formatSettingTest(context);
  return onEachNode(names, async (name) => parseSettingCheck(await runScript(hosts, name, script)));
}

/**
 * Reads `postgres.source` from the first node. Then tests on each node the extensions, locales and settings of that
 * source.
 */
export async function inspectSource(context: RegionContext, hosts: Hosts, names: HostNames): Promise<SourceInspection> {
  const { spec, layout } = context;
  const source = parseSourceFacts(await runScript(hosts, layout.first.name, formatSourceScript(context)));
  const script = formatSourceSupportScript(context, source.extensions.filter(isSafeExtensionName));
  const postgres = { ...spec.postgres, settings: selectSettingsToTest(context, source.settings) };
  return {
    source,
    offers: await onEachNode(names, async (name) => parseNodeSourceSupport(await runScript(hosts, name, script))),
    checks: await testSettings({ ...context, spec: { ...spec, postgres } }, hosts, names),
    placement: findPlacedWay(context) === undefined ? undefined : await inspectPlacement(context, hosts, names),
  };
}

async function inspectPlacement(context: RegionContext, hosts: Hosts, names: HostNames): Promise<PlacementInspection> {
  const source = parseSourcePlacement(
    await runScript(hosts, context.layout.first.name, formatPlacementScript(context)),
  );
  const isInPlace = findPlacedWay(context) === 'in_place';
  const tablespaces = source.tablespaces.map((one) => (isInPlace ? { ...one, chosen: one.location } : one));
  const script = formatPlacesScript(
    context,
    tablespaces.map(({ chosen }) => chosen),
  );
  const places = await onEachNode(names, async (name) => parsePlaces(await runScript(hosts, name, script)));
  return { source: { ...source, tablespaces }, places };
}

export function measureCapacities(spec: RegionSpec, hosts: Hosts, names: HostNames): Promise<Record<string, Capacity>> {
  const script = formatCapacityScript(spec);
  return onEachNode(names, async (name) => parseCapacity(await runScript(hosts, name, script)));
}

/** Returns how far each node's clock is ahead of this host's clock. */
export function measureClockOffsets(hosts: Hosts, names: HostNames): Promise<Record<string, ClockOffset>> {
  const now = () => timeOfDayMs() / 1000;
  return onEachNode(names, async (name) => {
    const before = now();
    const { stdout } = await hosts.run(name, { argv: ['date', '+%s.%N'] });
    return calculateClockOffset(Number(stdout), before, now());
  });
}

/** Returns for each node the longest time that a test process waited for a CPU, in milliseconds. */
export function measureSchedulingDelays(hosts: Hosts, names: HostNames): Promise<Record<string, number>> {
  return onEachNode(names, async (name) =>
    parseSchedulingDelay(await hosts.run(name, { argv: runPythonArgv, input: schedulingDelayProgram })),
  );
}

/**
 * Time limit of the port test, in seconds. The test runs on all nodes at once, so every node must start listening
 * within this time.
 */
const portTestSeconds = 8;

/**
 * Tests which ports of the other nodes each node reaches, on each Corosync ring. A node that starts late looks closed,
 * so a failure is tested again.
 */
export async function testPorts(context: RegionContext, hosts: Hosts, nodes: readonly Node[]): Promise<PortResults> {
  const first = await testPortsOnce(context, hosts, nodes);
  const results = Object.values(first).flatMap((one = []) => ('untried' in one ? [] : one));
  return results.some(({ state }) => state === 'refused' || state === 'silent')
    ? testPortsOnce(context, hosts, nodes)
    : first;
}

function testPortsOnce({ spec }: RegionContext, hosts: Hosts, nodes: readonly Node[]): Promise<PortResults> {
  const second = listSecondRingAddresses(spec).filter(({ name }) => listNames(nodes).includes(name));
  const rings = [
    buildFirstRingTest({ ...spec, nodes: [...nodes] }),
    ...(second.length === 0 ? [] : [buildSecondRingTest(second)]),
  ];
  const token = randomBytes(12).toString('hex');
  return onEachNode(listNames(nodes), async (name) => {
    const tried = await Promise.all(
      rings.map((ring) => checkRingPorts(hosts, name, { ring, token, seconds: portTestSeconds })),
    );
    return tried.find((one) => 'untried' in one) ?? tried.flatMap((one) => ('untried' in one ? [] : one));
  });
}

type PortCheckOptions = { readonly ring: PortTestNetwork; readonly token: string; readonly seconds: number };

async function checkRingPorts(hosts: Hosts, name: string, { ring, ...how }: PortCheckOptions) {
  const result = await hosts.run(name, { argv: runPythonArgv, input: formatPortTest(ring, name, how) });
  try {
    return parsePortResults(ring, result);
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { untried: findLastLine(result.stderr) ?? error.message };
  }
}
