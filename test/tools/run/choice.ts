// Which cases each kind of run plays, and in which order.
import { isEvidence } from '../../../scripts/pages/support-claims.ts';
import { isInGate, takeTurn } from '../../harness/suite/entry.ts';
import type { Listed } from './catalog.ts';
import type { Part } from './parts.ts';

/** One start of a part. `seed`: that of a failure, which only the same seed can show to be mended. */
export type Job = Readonly<{ part: Part; cases: readonly Listed[]; seed?: number | undefined }>;

export const hasFailed = ({ counted }: Listed): boolean => counted?.verdict === 'failed';

/** Puts the cases of a part that have the same key into one job. The jobs have the order of their first cases. */
export function makeJobs(cases: readonly Listed[], keyOf: (one: Listed) => string = () => ''): readonly Job[] {
  return [...Map.groupBy(cases, (one) => `${one.part.name} ${keyOf(one)}`).values()].flatMap((own) =>
    own[0] ? [{ part: own[0].part, cases: own }] : [],
  );
}

/**
 * Like makeJobs, but a case that has failed gets the seed of its failure. The other cases of its job share that seed.
 */
export function makeRecordedJobs(cases: readonly Listed[], keyOf?: (one: Listed) => string): readonly Job[] {
  return makeJobs(cases, keyOf).flatMap(({ part, cases: own }) => {
    const first = own.find(hasFailed);
    const bySeed = Map.groupBy(own, (one) => (hasFailed(one) ? one : first)?.last?.seed);
    return [...bySeed].map(([seed, same]) => ({ part, cases: same, seed }));
  });
}

export function chooseDefaultParts(parts: readonly Part[], seed: number): readonly Part[] {
  const journeys = parts.filter(({ inDefaultRun }) => inDefaultRun === 'in turn');
  return parts.filter((part) => part.inDefaultRun === 'always' || part === takeTurn(journeys, seed));
}

/** A journey consists of the cases that its suite has in the gate. */
export const isInDefaultRun = (one: Listed): boolean =>
  one.part.inDefaultRun === 'in turn' ? isInGate(one) : one.level === 'default';

/** Returns what blocks a release: each failure, and each case of the gate that lacks a pass that counts. */
export const listDueInGate = (all: readonly Listed[]): readonly Listed[] =>
  all.filter((one) => hasFailed(one) || (isInGate(one) && one.counted?.verdict !== 'passed'));

/**
 * The failed cases come first, then those without which the support page lacks a proof. Then come the skipped ones and
 * those without a result, then the oldest, so that successive releases play different cases. Every run has the default
 * cases, so they do not roll.
 */
export function orderRollingRun(all: readonly Listed[]): readonly Job[] {
  const rank = (one: Listed): string => {
    if (hasFailed(one)) return '0';
    if (one.counted === undefined && isEvidence({ part: one.part.name, name: one.name })) return '1';
    return `2 ${one.last?.verdict === 'passed' ? one.last.at : ''}`;
  };
  const rolling = all.filter((one) => one.level !== 'default' || hasFailed(one));
  return makeRecordedJobs(
    rolling.toSorted((a, b) => rank(a).localeCompare(rank(b))),
    rank,
  );
}
