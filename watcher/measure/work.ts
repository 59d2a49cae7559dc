// Finds the work on this node that a return to the preferred primary would disturb.
import { statSync } from 'node:fs';
import {
  drillMarkFile,
  drillMarkHours,
  procedureFile,
  regionLockFile,
  regionLockHolderFile,
} from '../../lib/changes/marks.ts';
import { listOwnWork } from '../../lib/changes/own-node.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { isMissing, readText } from '../../lib/host/files/disk.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { findNode } from '../../lib/pacemaker/cib/region-view.ts';
import { readPreference, returnCaller } from '../../lib/pacemaker/placement/preference.ts';
import { unitMs } from '../../lib/units/duration.ts';
import { workTopic } from '../../status/facts/topics/placement.ts';
import type { MeasureContext, Measurer } from '../measurer.ts';
import { isUnitWorking } from '../../operate/roles/change/programs.ts';

/**
 * The test takes a free lock for a moment, which could make a command fail. So it runs only if a holder is recorded.
 */
async function isLockedByCommand(exec: Exec): Promise<boolean> {
  const holder = readText(regionLockHolderFile);
  if (holder === undefined || listOwnWork().some(({ by }) => by.startsWith(returnCaller))) return false;
  const { code } = await exec({ argv: ['flock', '--nonblock', regionLockFile, 'true'], timeoutMs: 5000 });
  return code !== 0;
}

function hasDrillMark(): boolean {
  const markedMs = statSync(drillMarkFile, { throwIfNoEntry: false })?.mtimeMs ?? -Infinity;
  return timeOfDayMs() - markedMs < drillMarkHours * unitMs.hours;
}

async function listWork({ view, node, exec }: MeasureContext): Promise<readonly string[] | undefined> {
  const preference = readPreference(view.meta);
  if (preference === undefined || findNode(view, preference.node)?.role === 'Promoted') return undefined;
  const work = [
    [await isLockedByCommand(exec), 'another command is changing the region'],
    [!isMissing(procedureFile), 'an update or a restore is unfinished, or not accepted yet'],
    [hasDrillMark(), `drills are running, as ${drillMarkFile} on ${node} shows`],
    [await isUnitWorking('cfha-backup.service', exec), `the backup job runs on ${node}`],
  ] as const;
  return work.flatMap(([holds, says]) => (holds ? says : []));
}

export const workMeasurer: Measurer<readonly string[]> = {
  topic: workTopic,
  intervalMs: 5000,
  limitMs: 15_000,
  measure: listWork,
};
