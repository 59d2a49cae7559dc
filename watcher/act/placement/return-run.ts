// The switchover to the preferred primary, which the watcher starts. No administrator reads its plan, so it refuses at
// any doubt.
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import { replaceFile } from '../../../lib/host/files/disk.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import { runReportingErrors, type Terminal } from '../../../lib/host/terminal.ts';
import { writeAttributeArgv } from '../../../lib/pacemaker/attributes.ts';
import { findNode, getNodeName, isPrimary, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { readPreference, returnCaller } from '../../../lib/pacemaker/placement/preference.ts';
import { returnResultFile } from '../../../meta/watcher.ts';
import { performRegionCommand, type RegionCommandOptions } from '../../../operate/roles/change/perform.ts';
import { readMeasurements } from '../../../status/collect/measurements.ts';
import { buildRefusal, buildRunStep, type RegionCommand } from '../../../operate/roles/region-command.ts';
import { countReturns, returnCountAttribute } from '../../../status/facts/topics/placement.ts';
import { readRegionStatus } from '../../../status/read.ts';
import { findShutdownBlockers } from '../../../operate/roles/switchover/shutdown-blockers.ts';
import { captureLastMessage } from '../../../operate/roles/switchover/scheduled-run.ts';
import { createSwitchoverCommand } from '../../../operate/roles/switchover/switchover.ts';
import { findUnloggedLoss } from '../../../operate/roles/change/primary-queries.ts';
import { createRegionReader } from '../../region.ts';
import { findReturnObstacle } from './return-rules.ts';

const privateFile = { uid: 0, gid: 0, mode: 0o600 };

/** Returns the exit code of the switchover, and leaves its last message for the watcher. */
export function runReturn(options: RegionCommandOptions, terminal: Terminal): Promise<number> {
  const { last, out, err } = captureLastMessage(terminal);
  return runReportingErrors(terminal, async () => {
    const code = await runReportingErrors({ err }, () => returnFromPrimary(options, { ...terminal, out, err }));
    replaceFile(returnResultFile, last(), privateFile);
    return code;
  });
}

async function returnFromPrimary(options: RegionCommandOptions, terminal: Terminal): Promise<number> {
  const { view, node } = await createRegionReader(options.resource, createSpawnExec())();
  if (!isPrimary(view, findNode(view, node))) throw new OperationalError(`${node} is not the primary`);
  const caller = `${returnCaller} on ${node}`;
  return performRegionCommand(createReturnCommand, options, { ...terminal, caller });
}

async function findDoubt(switchover: RegionCommand, view: View, exec: Exec): Promise<string | undefined> {
  const { notWritable, write, problems } = await readRegionStatus(view.resource, exec);
  if (notWritable !== undefined) return `Writable: ${write}`;
  if (problems[0] !== undefined) return `Failover works: ${problems[0].says}`;
  if (!('plan' in switchover.plan(view))) return undefined;
  const loss = await findUnloggedLoss(view, exec);
  return loss.length === 0 ? undefined : 'a switchover may empty unlogged tables';
}

async function createReturnCommand(first: View, exec: Exec): Promise<RegionCommand> {
  const preference = readPreference(first.meta);
  if (preference === undefined) throw new OperationalError('the region has no preferred primary');
  const blockers = await findShutdownBlockers(first, exec);
  const switchover = createSwitchoverCommand({ to: preference.node, force: false, blockers });
  const doubt = await findDoubt(switchover, first, exec);
  const measurements = await readMeasurements(exec);
  return {
    // The plan is made again after the checkpoint, by when the window may have closed.
    plan: (view) => {
      const obstacle = findReturnObstacle({ view, preference, measurements, nowMs: timeOfDayMs() }) ?? doubt;
      return obstacle === undefined
        ? switchover.plan(view)
        : buildRefusal(obstacle, `remove the cause, or run cfha switchover --to ${preference.node}`);
    },
    // The count comes first, so that it includes an attempt that fails or is killed.
    next: (view, progress) => {
      if (progress.done.includes('count')) return switchover.next(view, progress);
      const target = findNode(view, preference.node);
      const count = { ...returnCountAttribute, node: getNodeName(target), value: String(countReturns(target) + 1) };
      return buildRunStep('count', 'count this return', writeAttributeArgv(count));
    },
  };
}
