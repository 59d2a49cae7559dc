// The watcher's task that keeps the reset of connections configured, and publishes its failures. The reset itself waits
// for no interval.
import { monotonicMs, timeOfDayMs } from '../../../lib/host/clock.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import { buildRegionView, findNode } from '../../../lib/pacemaker/cib/region-view.ts';
import { parseCibadminOutput } from '../../../lib/pacemaker/cib/sections.ts';
import { watcherStateDirectory } from '../../../meta/watcher.ts';
import { queryCib } from '../../../status/collect/cib-query.ts';
import { readMeasurements } from '../../../status/collect/measurements.ts';
import { readTopic } from '../../../status/facts/topic.ts';
import { connectionResetTopic, type ConnectionReset } from '../../../status/facts/topics/connection-reset.ts';
import type { Actor } from '../../actor.ts';
import type { MeasureContext } from '../../measurer.ts';
import { runNetworkProgram } from '../address/devices.ts';
import { isTurnedOff } from '../../../meta/automatic/turn-off.ts';
import { createSettingsReader, belongsHere, listEndpoints } from './cluster.ts';
import { createFailures } from './failures.ts';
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
