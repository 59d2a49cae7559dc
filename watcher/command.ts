// cfha watcher, the unit cfha-watcher.service: measures this node, and acts on the faults that Pacemaker finds late or never. See
// docs/concepts/watcher.md.
import { defaultLogPath } from '../lib/pacemaker/failure-log.ts';
import { createActors } from './act/actors.ts';
import { workMeasurer } from './measure/work.ts';
import { getOwnIdentity } from '../lib/host/identity.ts';
import { repeatTask } from '../lib/host/task-loop.ts';
import type { Output } from '../lib/host/terminal.ts';
import { locateMonitorChannel, watcherDirectory } from '../meta/watcher.ts';
import { createMeasurers } from './measure/measurers.ts';
import { publishMeasurements } from './publisher.ts';
import { createStandingSession } from './standing-session.ts';
import { superviseStorageGuard } from './storage/guard-process.ts';
import { createBackupStarter } from './act/backup-start.ts';
import { createFailureClearer } from './act/clearing.ts';
import { answerMonitors, createMonitorCheck, leaveSomeMonitorsToAgent } from './monitors.ts';
import { createClusterMemory } from './cluster-memory.ts';
import { watchPeer } from './act/fencing/peer.ts';
import { watchPostmaster } from './act/postmaster.ts';
import { watchFencings } from './act/fencing/power-on.ts';
import { createProcessContext, createRegionReader } from './region.ts';

/** `reportOnly`: the watcher neither kills a frozen postmaster nor skips a fencing's delay. `powerOn`: the watcher switches fenced machines on. */
export type WatcherOptions = {
  readonly resource: string | undefined;
  readonly reportOnly: boolean;
  readonly powerOn: boolean;
  readonly warmStandby?: boolean | undefined;
  /** True if the connections to a virtual IP are neither recorded nor reset. */
  readonly keepConnections: boolean;
  /** The seconds without progress after which this standby fences the primary; 0: never. */
  readonly storageLimit: number;
};

const retryMs = 3000;
/**
 * The delay after a failed attempt to switch a machine on. The delay is long, because frequent logins could lock the fence device's
 * account.
 */
const powerOnRetryMs = 30_000;

/** Runs until a signal ends the process. Exit code 0: ended by a signal; 1: not root. */
export async function runWatcher(
  { resource, reportOnly, powerOn, keepConnections, storageLimit, warmStandby }: WatcherOptions,
  { out, err }: Output,
): Promise<0 | 1> {
  if (getOwnIdentity().uid !== 0) {
    err('cfha watcher: only root can report to Pacemaker; see systemctl status cfha-watcher\n');
    return 1;
  }
  const { exec, log, signal } = createProcessContext(out);
  const context = { exec, log, signal, readRegion: createRegionReader(resource, exec) };
  const repeat = (task: () => Promise<void>, pauseMs = retryMs) => repeatTask(task, () => pauseMs, { log, signal });
  const remember = createClusterMemory(defaultLogPath, log);
  const session = createStandingSession();
  const clearFailure = createFailureClearer(context);
  const readAnyRegion = createRegionReader(resource, remember(exec), { anyAgent: true });
  const startBackupIfDue = createBackupStarter(context);
  const followRegion: typeof readAnyRegion = async () => {
    const region = await readAnyRegion();
    await startBackupIfDue(region);
    return region;
  };
  await Promise.all([
    repeat(() => superviseStorageGuard(context, storageLimit)),
    repeat(() => watchPostmaster(context, !reportOnly, session).then(clearFailure)),
    resource === undefined
      ? undefined
      : repeat(() =>
          answerMonitors(
            locateMonitorChannel(watcherDirectory, resource),
            leaveSomeMonitorsToAgent(createMonitorCheck(log, remember)),
            context,
          ),
        ),
    repeat(() => watchPeer(context, !reportOnly)),
    powerOn ? repeat(() => watchFencings(context), powerOnRetryMs) : undefined,
    // Measurements also serve a region that has returned to the pgsql agent. The actors check the agent before they move anything.
    publishMeasurements(
      { ...context, exec: remember(exec), readRegion: followRegion },
      {
        measurers: [...createMeasurers(session), workMeasurer],
        actors: createActors(context.readRegion, { reportOnly, keepConnections, warmStandby }),
      },
      watcherDirectory,
    ),
  ]);
  session.end();
  return 0;
}
