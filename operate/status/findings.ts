// Every source of the problems and warnings of `cfha status`. Pure.
import type { View } from '../../lib/pacemaker/cib/region-view.ts';
import { findReadersWarnings, findReturnWarnings } from '../placement/status.ts';
import type { Problem, Warning } from '../../meta/status-problems.ts';
import { findBackupWarnings, findDamagedNodes, findFailedScans } from '../observation/job-findings.ts';
import { findFeedServiceWarnings } from '../readiness/feed-service.ts';
import { findLossyNetworks } from '../readiness/packet-loss.ts';
import { findUnsavedCibs } from '../readiness/saved-cib.ts';
import { findRulesMissingOnPrimary } from '../readiness/server/client-rules.ts';
import { findStorageProblems } from '../storage/problems.ts';
import { findMissingCandidate, findUnmanagedNodes } from '../readiness/candidates.ts';
import { findDiskProblems, findDiskWarnings } from '../readiness/disks/problems.ts';
import { findPlacementProblems } from '../readiness/placement.ts';
import { findUnreachableStandbys } from '../readiness/reach.ts';
import { findFitnessWarnings, findPublishedProblems, findUnfitStandbys } from '../readiness/server/problems.ts';
import {
  findChangeUnderWay,
  findLeftConstraints,
  findLostQuorum,
  findMaintenance,
  findManualPromotion,
  findProblemsOfNodes,
  findUnresponsiveServers,
  findWrongPrimaryCount,
} from './advice/cluster-problems.ts';
import { findLockouts } from './advice/lockout.ts';
import { findOwnServerProblems, findOwnServerWarnings } from './advice/server-problems.ts';
import { isUnknown } from './answer.ts';
import type { FactsOutsideCib } from './facts.ts';
import { findBlockingFencings } from './fencing/failed-fencing.ts';
import { findFencingProblems, findFencingWarnings } from './fencing/problems.ts';
import { isWaitAdvice } from './advice/selection.ts';
import { findSlowReplays } from '../recovery/backlog.ts';
import {
  concernsOnlyReader,
  explainAbsentReader,
  findReaderWarnings,
  isIntendedLag,
} from '../readiness/reader-findings.ts';
import { isReader } from '../../lib/pacemaker/node-roles.ts';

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
