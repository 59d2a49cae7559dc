// Reads the state of the region (the cluster) from the CIB of this node.
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { getRealUid } from '../../lib/host/identity.ts';
import { OperationalError, type Exec, type Result } from '../../lib/host/processes/exec.ts';
import { queryCibArgv } from '../../lib/pacemaker/cib/state.ts';
import { parseRegionView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { isSavedAsStopped, readSavedCibArgv, stoppedRegionMessage } from '../../lib/pacemaker/stop-record.ts';
import { regionFileAdvice } from '../../lib/region-variable.ts';
import { describeOwnWork } from './work.ts';

/** Returns why `cibadmin` printed no CIB, and what to do. `uid`: the user who ran `cibadmin`. */
export function describeCibQueryFailure({ failure }: Pick<Result, 'failure'>, uid: number): string {
  if (failure === 'not found')
    return `Pacemaker is not installed on this host. Run cfha on a node of the region, as root. ${regionFileAdvice}`;
  if (failure?.startsWith('not started') === true) return `cibadmin was ${failure}`;
  if (uid !== 0)
    return 'only root may read the state of the cluster, so the state of the cluster is unknown. Run the same command with sudo, or as root';
  if (failure === 'timed out')
    return 'the cluster does not answer on this node in time: the node is slow, or Pacemaker hangs. To see why: systemctl status pacemaker. Or run cfha on another node';
  return 'the cluster does not answer on this node. To see why: systemctl status pacemaker. Or run cfha on another node';
}

/** Returns the state of the region from the CIB. Throws `OperationalError` if the cluster does not answer. */
export async function readRegion(exec: Exec, resource: string | undefined): Promise<View> {
  return parseRegionView(await queryCib(exec), resource, timeOfDayMs());
}

export class StoppedRegionError extends OperationalError {}

/** Returns the output of cibadmin. Throws `OperationalError` with the reason why the cluster does not answer. */
export async function queryCib(exec: Exec): Promise<Result> {
  const cib = await exec({ argv: queryCibArgv, timeoutMs: 10_000 });
  if (cib.code === 0) return cib;
  const work = describeOwnWork();
  if (work !== undefined) throw new OperationalError(`the cluster does not answer on this node. ${work}`);
  const saved = await exec({ argv: readSavedCibArgv, timeoutMs: 5000 });
  if (isSavedAsStopped(saved.stdout)) throw new StoppedRegionError(stoppedRegionMessage);
  throw new OperationalError(describeCibQueryFailure(cib, getRealUid()));
}
