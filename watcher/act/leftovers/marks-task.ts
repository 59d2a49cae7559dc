// Undoes the marks of a command that has died, so that they keep no node from serving. See docs/decisions/0075.
import { listOwnWork } from '../../../lib/changes/own-node.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { findNode } from '../../../lib/pacemaker/cib/region-view.ts';
import { forgetMarkArgv, listRecordedMarks, listUndoArgvs, type RecordedMark } from '../../../lib/pacemaker/marks.ts';
import { callEachPoolerDatabase, resumeDatabase } from '../../../lib/postgres/client/pooler-databases.ts';
import { readPoolers } from '../../../lib/postgres/client/pooler.ts';
import { nameProcess } from '../../../lib/pacemaker/own-marks.ts';
import { runProgram } from '../../../roles/change/programs.ts';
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
