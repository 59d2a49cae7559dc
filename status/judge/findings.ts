// Every source of the problems and warnings of `cfha status`. Pure.
import type { View } from '../../lib/pacemaker/cib/region-view.ts';
import { findLossyNetworks, findPlacementProblems, findUnsavedCibs } from './cluster/daemons.ts';
import { findReadersWarnings, findReturnWarnings } from './cluster/placement.ts';
import type { Problem, Warning } from '../../meta/status-problems.ts';
import { findBackupWarnings, findDamagedNodes, findFailedScans } from './cluster/job-findings.ts';
import { findRulesMissingOnPrimary } from './servers/client-rules.ts';
import { findStorageProblems } from './cluster/storage.ts';
import { findMissingCandidate, findUnmanagedNodes } from './cluster/candidates.ts';
import { findDiskProblems, findDiskWarnings } from './servers/disks.ts';
import { findFeedServiceWarnings } from './servers/feed-service.ts';
import { findFitnessWarnings, findPublishedProblems, findUnfitStandbys } from './servers/fitness.ts';
import {
  findChangeUnderWay,
  findLeftConstraints,
  findLostQuorum,
  findMaintenance,
  findManualPromotion,
  findProblemsOfNodes,
  findUnresponsiveServers,
  findWrongPrimaryCount,
} from './cluster/cluster-problems.ts';
import { findLockouts } from './nodes/lockout.ts';
import { findOwnServerProblems, findOwnServerWarnings } from './servers/own-server.ts';
import { isUnknown } from './answer.ts';
import type { FactsOutsideCib } from '../facts/facts.ts';
import { findBlockingFencings } from './fencing/failed-fencing.ts';
import { findFencingProblems, findFencingWarnings } from './fencing/problems.ts';
import { isWaitAdvice } from './advice/selection.ts';
import { findSlowReplays } from './nodes/backlog.ts';
import {
  concernsOnlyReader,
  explainAbsentReader,
  findReaderWarnings,
  isIntendedLag,
} from './cluster/reader-findings.ts';
import { isReader } from '../../lib/pacemaker/node-roles.ts';
import { findUnreachableStandbys } from './servers/reach.ts';

type Finder<T> = (view: View, facts: FactsOutsideCib) => readonly T[];

/** The worst first, and a cause before its effects: the first remedy becomes the advice. */
const problemFinders: readonly Finder<Problem>[] = [
  findBlockingFencings,
  findChangeUnderWay,
  findLostQuorum,
  findManualPromotion,
  findMaintenance,
  findStorageProblems,
  findUnmanagedNodes,
  findDiskProblems,
  findLossyNetworks,
  findLockouts,
  findWrongPrimaryCount,
  findUnfitStandbys,
  findPlacementProblems,
  findProblemsOfNodes,
  findMissingCandidate,
  findUnreachableStandbys,
  findUnresponsiveServers,
  findSlowReplays,
  findDamagedNodes,
  findFencingProblems,
  findOwnServerProblems,
  findPublishedProblems,
  findLeftConstraints,
];

const warningFinders: readonly Finder<Warning>[] = [
  findDiskWarnings,
  findUnsavedCibs,
  findOwnServerWarnings,
  findFitnessWarnings,
  findRulesMissingOnPrimary,
  (view, { now }) => findBackupWarnings(view, now),
  findFailedScans,
  findReadersWarnings,
  findReturnWarnings,
  findFeedServiceWarnings,
  findFencingWarnings,
  (view, facts) => (view.nodes.some(isReader) ? findReaderWarnings(view, findAllProblems(view, facts)) : []),
];

/** Returns every reason why a failover would fail or lose data, each once. What is merely unknown comes last. */
export function findFailoverProblems(view: View, facts: FactsOutsideCib): readonly Problem[] {
  return findAllProblems(view, facts)
    .filter((one) => !concernsOnlyReader(view, one))
    .map((one) => explainAbsentReader(view, one));
}

function findAllProblems(view: View, facts: FactsOutsideCib): readonly Problem[] {
  // Pacemaker does nothing else until a fencing has succeeded, so no step is worth waiting for.
  const [blocking] = findBlockingFencings(view, facts);
  const found = problemFinders
    .flatMap((find) => find(view, facts))
    .map((one) => (blocking !== undefined && isWaitAdvice(one.todo) ? { ...one, todo: blocking.todo } : one));
  const distinct = found.filter((one, n) => found.findIndex(({ says }) => says === one.says) === n);
  return [...distinct.filter((one) => !isUnknown(one)), ...distinct.filter(isUnknown)];
}

export function findWarnings(view: View, facts: FactsOutsideCib): readonly Warning[] {
  return warningFinders.flatMap((find) => find(view, facts)).filter((one) => !isIntendedLag(view, one));
}
