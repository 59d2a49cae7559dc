// Finds what has changed between two reports of `cfha status --json`. Pure.
import { unknownWriteCode } from '../../../meta/status/problems.ts';
import type { StatusObject } from '../../report/status-object.ts';

/** Returns one message for each change; empty for the first report. */
export function describeChanges(before: StatusObject | undefined, after: StatusObject): readonly string[] {
  if (before === undefined) return [];
  const known = listProblems(before);
  const present = listProblems(after);
  return [
    ...describeWritability(before, after),
    ...describeNewPhase(before, after),
    ...present.filter((problem) => !known.includes(problem)).map((problem) => `problem: ${problem}`),
    ...known.filter((problem) => !present.includes(problem)).map((problem) => `solved: ${problem}`),
  ];
}

function describeWritability(before: StatusObject, after: StatusObject): readonly string[] {
  const { writable, not_writable: reason, primary } = after;
  const doubt = reason === unknownWriteCode ? 'it is unknown whether clients can write' : 'clients cannot write';
  const message = writable ? 'clients can write again' : `${doubt} (${reason ?? 'unknown'})`;
  return [
    ...(before.writable === writable && (before.code === 4) === (after.code === 4) ? [] : [message]),
    ...(primary === null || before.primary === primary ? [] : [`the primary is ${primary}`]),
  ];
}

function describeNewPhase(before: StatusObject, { change }: StatusObject): readonly string[] {
  return change === null || change.phase === before.change?.phase
    ? []
    : [`${change.phase} of ${change.node} has started`];
}

function listProblems({ problems, warnings }: StatusObject): readonly string[] {
  const lasting = [...problems, ...warnings].filter(({ code }) => code !== 'CHANGE_UNDER_WAY');
  return [...new Set(lasting.map(({ code, node }) => (node === null ? code : `${code}, ${node}`)))];
}
