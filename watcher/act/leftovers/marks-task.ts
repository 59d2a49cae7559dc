// Undoes what a command has left when it died: its marks, and a node that an update has taken out of service. See
// docs/decisions/0075.
import { setTimeout as sleep } from 'node:timers/promises';
import { outOfServiceFile } from '../../../lib/changes/marks.ts';
import { listOwnWork } from '../../../lib/changes/own-node.ts';
import { deleteFile, exists } from '../../../lib/host/files/disk.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { findNode } from '../../../lib/pacemaker/cib/region-view.ts';
import { forgetMarkArgv, listRecordedMarks, listUndoArgvs, type RecordedMark } from '../../../lib/pacemaker/marks.ts';
import { callEachPoolerDatabase, resumeDatabase } from '../../../lib/postgres/client/pooler-databases.ts';
import { readPoolers } from '../../../lib/postgres/client/pooler.ts';
import { nameProcess } from '../../../lib/pacemaker/own-marks.ts';
import { runProgram, isUnitWorking } from '../../../operate/roles/change/programs.ts';
import type { Actor } from '../../actor.ts';
import type { MeasureContext } from '../../measurer.ts';
import type { WatcherContext } from '../../region.ts';
import type { LocalView } from '../rules.ts';

const livesHere = (owner: string): boolean =>
  nameProcess(Number.parseInt(owner)) === owner || listOwnWork().some(({ id }) => id === owner);

/** A node that is lost may still run its command, so its marks stay until it is fenced. */
export function listAbandonedMarks({ view, node }: LocalView, lives = livesHere): readonly RecordedMark[] {
  if (!view.quorate) return [];
  return listRecordedMarks(view).filter(({ on, owner }) => {
    const host = findNode(view, on);
    if (host === findNode(view, node)) return !lives(owner);
    return host?.online === false && !(view.stonith && (host.lost ?? host.unseen) === true);
  });
}

/** A pooler that stays away is given up, so that a later pause by its administrator is not ended. */
const maxResumeAttempts = 60;

export function createMarksTask(readRegion: WatcherContext['readRegion']): Actor {
  let attempts = 0;
  const resumePoolers = async (log: MeasureContext['log']): Promise<void> => {
    const poolers = readPoolers();
    const problems = poolers === undefined ? [] : await callEachPoolerDatabase(poolers, resumeDatabase);
    if (problems.length > 0) {
      attempts += 1;
      if (attempts < maxResumeAttempts) throw new OperationalError(problems.join('; '));
      log(`a pooler may stay paused: ${problems.join('; ')}`);
    }
    attempts = 0;
  };
  const act = async ({ exec, log, ...known }: MeasureContext): Promise<undefined> => {
    if (listAbandonedMarks(known).length === 0) return;
    const present = await readRegion();
    for (const mark of listAbandonedMarks(present)) {
      for (const argv of listUndoArgvs(present.view, mark)) await runProgram(argv, exec);
      if (mark.kind === 'cfha-pooler-pause') await resumePoolers(log);
      await runProgram(forgetMarkArgv(mark), exec);
      log(`undid ${mark.kind}, because the command on ${mark.on} that set it has died`);
    }
  };
  return { topic: { name: 'marks' }, intervalMs: 500, limitMs: 60_000, act };
}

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
 * Puts this node back into service. Call the result at intervals: each call takes the steps that are possible by now.
 * The cluster is started only once, so that an administrator can stop it again.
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
