// The conditions and the running or unfinished changes of a region or a pair of sites, as JSON has them. Pure.
import { adviseContinuation, describeUnfinished } from '../../lib/changes/unfinished.ts';
import { describeRunning, type Work } from '../../lib/changes/work.ts';
import type { WorkFacts } from '../facts/topics/changes.ts';
import type { Verdict } from '../judge/condition.ts';
import type { AnyFinding } from '../judge/finding.ts';
import { wordFinding } from './wording.ts';

export function buildCondition({ name, effect, state, maxAgeSeconds, findings }: Verdict<AnyFinding>) {
  return { name, effect, state, max_age_seconds: maxAgeSeconds, findings: findings.map(wordFinding) };
}

type WithNulls<T> = T extends undefined ? null : { -readonly [K in keyof T]: WithNulls<T[K]> };

export function replaceUndefined<T>(data: T): WithNulls<T> {
  return JSON.parse(JSON.stringify(data, (_, value: unknown) => value ?? null)) as WithNulls<T>;
}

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
