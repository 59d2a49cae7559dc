// Every task of the watcher, with the declared actions that it carries out (meta/automatic/).
import { defaultLogPath } from '../lib/pacemaker/failure-log.ts';
import type { ActionOf } from '../meta/automatic/actions.ts';
import { locateMonitorChannel, watcherDirectory } from '../meta/watcher.ts';
import { createActors, type ActorOptions } from './act/actors.ts';
import { createFailureClearer } from './act/clearing.ts';
import { watchPeer } from './act/fencing/peer.ts';
import { watchFencings } from './act/fencing/power-on.ts';
import { createNodeReturn } from './act/leftovers/marks-task.ts';
import { watchPostmaster } from './act/postmaster.ts';
import { createClusterMemory } from './cluster-memory.ts';
import { createMeasurers } from './measure/measurers.ts';
import { workMeasurer } from './measure/work.ts';
import { answerMonitors, createMonitorCheck, leaveSomeMonitorsToAgent } from './monitors.ts';
import type { WatcherContext } from './region.ts';
import type { StandingSession } from './standing-session.ts';
import { superviseStorageGuard } from './storage/guard-process.ts';

export type WatcherOptions = ActorOptions & {
  readonly resource: string | undefined;
  /** True if the watcher switches fenced machines on. */
  readonly powerOn: boolean;
  /** The seconds without progress after which this standby fences the primary; 0: never. */
  readonly storageLimit: number;
};

/** A task that waits for events. It starts again after `pauseMs`. */
type Loop = {
  readonly actions: readonly [ActionOf<'watcher'>, ...ActionOf<'watcher'>[]];
  readonly run: () => Promise<void>;
  readonly pauseMs?: number;
};

/** Nothing runs yet. `remember`: for the readings that justify no change. */
export function createWatcherTasks(context: WatcherContext, session: StandingSession, options: WatcherOptions) {
  const { resource, reportOnly, powerOn, storageLimit } = options;
  const remember = createClusterMemory(defaultLogPath, context.log);
  const clearFailure = createFailureClearer(context);
  const loops: Loop[] = [
    { actions: ['fence_hung_storage'], run: () => superviseStorageGuard(context, storageLimit) },
    {
      actions: ['report_crash', 'kill_orphans', 'kill_frozen_primary', 'clear_failure'],
      run: () => watchPostmaster(context, !reportOnly, session).then(clearFailure),
    },
    { actions: ['undo_dead_command'], run: createNodeReturn(context) },
    { actions: ['skip_fencing_delay', 'complete_fencing'], run: () => watchPeer(context, !reportOnly) },
  ];
  if (resource !== undefined) {
    const channel = locateMonitorChannel(watcherDirectory, resource);
    const run = () =>
      answerMonitors(channel, leaveSomeMonitorsToAgent(createMonitorCheck(context.log, remember)), context);
    loops.push({ actions: ['answer_monitors'], run });
  }
  // Frequent logins could lock the fence device's account.
  if (powerOn) loops.push({ actions: ['power_on'], run: () => watchFencings(context), pauseMs: 30_000 });
  const measurers = [...createMeasurers(session), workMeasurer];
  return { loops, measurers, actors: createActors(context.readRegion, options), remember };
}
