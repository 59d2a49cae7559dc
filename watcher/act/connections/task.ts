// The watcher's task that keeps the reset of connections configured, and publishes its failures. The reset itself waits
// for no interval.
import { monotonicMs, timeOfDayMs } from '../../../lib/host/clock.ts';
import { isSameAddress, normalizeAddress } from '../../../lib/host/network/address.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import { children } from '../../../lib/pacemaker/cib/element.ts';
import { isResourceRunning } from '../../../lib/pacemaker/cib/operations.ts';
import { buildRegionView, findNode } from '../../../lib/pacemaker/cib/region-view.ts';
import { parseCibadminOutput } from '../../../lib/pacemaker/cib/sections.ts';
import type { CorosyncConf } from '../../../lib/pacemaker/corosync/conf.ts';
import { createMembersReader } from '../../../lib/pacemaker/corosync/members.ts';
import { watcherStateDirectory } from '../../../meta/watcher.ts';
import { queryCib } from '../../../status/collect/cib-query.ts';
import { readMeasurements } from '../../../status/collect/measurements.ts';
import { readAgentParameters } from '../../../status/facts/agent-parameters.ts';
import { readTopic } from '../../../status/facts/topic.ts';
import { connectionResetTopic, type ConnectionReset } from '../../../status/facts/topics/connection-reset.ts';
import type { Actor } from '../../actor.ts';
import type { MeasureContext } from '../../measurer.ts';
import { listRegionAddresses, type Region } from '../address/addresses.ts';
import { runNetworkProgram } from '../address/devices.ts';
import { isTurnedOff } from '../../../meta/automatic/turn-off.ts';
import type { ChannelSettings } from './channel.ts';
import { createFailures } from './failures.ts';
import type { Endpoint } from './ledger.ts';
import { startConnectionService } from './service.ts';
import { locatePython } from './tickle.ts';

const intervalMs = 15_000;
/** A member whose watcher restarts or starts late is not reported. */
const maxSilenceMs = 2 * intervalMs;

/** A node that joins is online for minutes before it has a watcher. */
async function selectListening(names: readonly string[], { view, exec }: MeasureContext): Promise<readonly string[]> {
  const online = names.flatMap((name) => findNode(view, name) ?? []).filter(({ online }) => online);
  if (online.length === 0) return [];
  const measurements = await readMeasurements(exec);
  return online.filter((one) => 'value' in readTopic(measurements, one, connectionResetTopic)).map(({ name }) => name);
}

function listEndpoints(region: Region): readonly Endpoint[] {
  const port = readAgentParameters(region.view).pgport;
  return listRegionAddresses(region).map(({ address }) => ({ address: normalizeAddress(address), port }));
}

/**
 * True if Pacemaker runs the address on this member alone. An address that runs on none belongs to the node that is
 * promoted.
 */
export function belongsHere(region: Region, address: string): boolean {
  const vip = listRegionAddresses(region).find((one) => isSameAddress(one.address, address));
  const holders = children(region.cib.status, 'node_state')
    .filter((state) => vip !== undefined && isResourceRunning(state, vip.id))
    .map(({ attributes }) => findNode(region.view, attributes['uname'] ?? ''))
    .filter((one) => one?.online === true);
  const own = findNode(region.view, region.node);
  if (own === undefined || holders.some((one) => one !== own)) return false;
  return holders.length > 0 || own.role === 'Promoted' || own.pendingOperation === 'promote';
}

/**
 * Firewalls admit 5404 to 5412 for Corosync. The links of knet begin at 5405, and the older transports also use the
 * port below.
 */
export function selectPort({ lacksKnet, links = {} }: CorosyncConf): number {
  return lacksKnet === true || Object.values(links).some((link) => link?.['mcastport'] === '5404') ? 5412 : 5404;
}

function createSettingsReader(node: string): () => ChannelSettings {
  const readMembers = createMembersReader(node);
  return () => {
    const { conf, ...members } = readMembers();
    return { ...members, port: selectPort(conf) };
  };
}

function start({ log, signal, node, view: { resource } }: MeasureContext): Actor<ConnectionReset>['act'] {
  // The context's Exec may answer from memory.
  const exec = createSpawnExec();
  const failures = createFailures(log);
  const readSettings = createSettingsReader(node);
  const service = startConnectionService({
    log,
    signal,
    failures,
    file: `${watcherStateDirectory}/connections.json`,
    runPrivileged: (argv, input) => runNetworkProgram(argv, exec, input),
    isGranted: async (address) => {
      const cib = parseCibadminOutput(await queryCib(exec));
      return belongsHere({ cib, node, view: buildRegionView(cib, resource, timeOfDayMs()) }, address);
    },
  });
  let silentSince = new Map<string, number>();
  return async (region) => {
    const endpoints = isTurnedOff('reset_connections', region.view) ? [] : listEndpoints(region);
    service.watch(endpoints);
    if (endpoints.length === 0) return undefined;
    const settings = readSettings();
    const unheard = await selectListening(await service.greet(settings), region);
    silentSince = new Map(unheard.map((name) => [name, silentSince.get(name) ?? monotonicMs()]));
    await failures.attempt('finding Python', locatePython);
    const silent = [...silentSince].filter(([, ms]) => monotonicMs() - ms >= maxSilenceMs).map(([name]) => name);
    return { port: settings.port, silent, failure: failures.list()[0] };
  };
}

/** The task moves nothing, so it also serves a region with the pgsql agent. */
export function createConnectionTask(): Actor<ConnectionReset> {
  let started: Actor<ConnectionReset>['act'] | undefined;
  const act: Actor<ConnectionReset>['act'] = (context) => {
    started ??= start(context);
    return started(context);
  };
  return { topic: connectionResetTopic, intervalMs, limitMs: 60_000, act, withdraw: (context) => started?.(context) };
}
