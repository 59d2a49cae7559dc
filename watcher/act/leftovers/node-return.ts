// Puts this node back into service if the update that took it out has died. See docs/decisions/0075.
import { setTimeout as sleep } from 'node:timers/promises';
import { outOfServiceFile } from '../../../lib/changes/marks.ts';
import { listOwnWork } from '../../../lib/changes/own-node.ts';
import { deleteFile, exists } from '../../../lib/host/files/disk.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { findNode } from '../../../lib/pacemaker/cib/region-view.ts';
import { listUndoArgvs } from '../../../lib/pacemaker/marks.ts';
import { isUnitWorking, runProgram } from '../../../roles/change/programs.ts';
import type { WatcherContext } from '../../region.ts';

/** An update that has lost its connection to this node, as in a reboot, tries again every three seconds. */
const reconnectMs = 10_000;

const isAbandoned = (): boolean => exists(outOfServiceFile) && !listOwnWork().some(({ isExclusive }) => isExclusive);

async function startClusterIfStopped({ exec, log }: WatcherContext): Promise<void> {
  if (await isUnitWorking('pacemaker.service', exec)) return;
  log('starting the cluster, because the update that stopped it has ended');
  const { code, failure, stderr } = await exec({ argv: ['pcs', 'cluster', 'start', '--wait=60'], timeoutMs: 90_000 });
  if (code !== 0) throw new OperationalError(`the cluster does not start: ${failure ?? stderr.trim()}`);
}

/**
 * Call the result at intervals: each call takes the steps that are possible by now. The cluster is started only once, so
 * that an administrator can stop it again.
 */
export function createNodeReturn(context: WatcherContext): () => Promise<void> {
  let isStartTried = false;
  return async () => {
    if (isAbandoned()) await sleep(reconnectMs, undefined, { signal: context.signal });
    const isDue = isAbandoned();
    const mayStart = isDue && !isStartTried;
    isStartTried = isDue;
    if (mayStart) await startClusterIfStopped(context);
    if (isDue) await leaveStandby(context);
  };
}

async function leaveStandby({ exec, log, readRegion }: WatcherContext): Promise<void> {
  const { view, node } = await readRegion();
  // The CIB of a node that has not joined yet is replaced by that of the others.
  if (!view.quorate || findNode(view, node)?.online !== true || !isAbandoned()) return;
  for (const argv of listUndoArgvs(view, { kind: 'cfha-standby', nodes: [node] })) await runProgram(argv, exec);
  deleteFile(outOfServiceFile);
  log('this node is in service again, because the update that took it out has ended');
}
