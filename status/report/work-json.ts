// The changes that are under way or unfinished, as `cfha status --json` has them. Pure.
import { adviseContinuation, describeUnfinished } from '../../lib/changes/unfinished.ts';
import { describeRunning, type Work } from '../../lib/changes/work.ts';
import type { WorkFacts } from '../facts/topics/changes.ts';

function buildWork({ id, command, by, beganMs, step }: Work, state: 'running' | 'unfinished', says: string) {
  return { id, state, command, by, began: new Date(beganMs).toISOString(), step: step?.says, says };
}

export function listWorkJson({ running, unfinished }: WorkFacts = { running: [], unfinished: undefined }) {
  return [
    ...running.map((work) => buildWork(work, 'running', describeRunning(work))),
    ...[unfinished ?? []]
      .flat()
      .map((work) => buildWork(work, 'unfinished', `${describeUnfinished(work)}: ${adviseContinuation(work)}`)),
  ];
}
