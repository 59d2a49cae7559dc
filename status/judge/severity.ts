// How serious a finding is for `cfha verify`, which fails and refuses its drills by that. Pure.
import type { ProblemCode } from '../../meta/status/problems.ts';
import type { WarningCode } from '../../meta/status/warnings.ts';
import type { Effect, Severity, Verdict } from './condition.ts';
import { isUnknown, removeRepeatedFindings, type AnyFinding } from './finding.ts';

export type RatedFinding = AnyFinding & { readonly severity: Severity };
export type RatedVerdict = Pick<Verdict<RatedFinding>, 'name' | 'state' | 'findings'>;

/** The faults that a region can live with for a while, but that weigh more before a deliberate failure. */
const raisedSeverities: ReadonlyMap<string, Severity> = new Map<ProblemCode | WarningCode, Severity>([
  ['ARCHIVE_FAILING', 'critical'],
  ['CHANGE_UNDER_WAY', 'critical'],
  ['COLLATIONS_DIFFER', 'critical'],
  ['COMMITS_UNPROTECTED', 'critical'],
  ['CONFIGURATION_UNSAFE', 'critical'],
  ['CONSTRAINTS_LEFT', 'critical'],
  ['FENCING_DEGRADED', 'critical'],
  ['NODE_REJOINING', 'critical'],
  ['PRIMARY_NOT_READY', 'critical'],
  ['PRIMARY_UNFIT', 'critical'],
  ['READER_UNFIT', 'critical'],
  ['REPLAY_SLOW', 'critical'],
  ['REPLICATION_REFUSED', 'critical'],
  ['STANDBY_LAGGING', 'critical'],
  ['CERTIFICATE_EXPIRES', 'warning'],
  ['DISK_NEARLY_FULL', 'warning'],
  ['FEED_REPAIR_FAILING', 'warning'],
  ['FEED_REPAIR_STOPPED', 'warning'],
  ['FEED_STOPPED', 'warning'],
  ['RESTART_PENDING', 'warning'],
  ['SLOT_LOST', 'warning'],
]);

function rateFinding(finding: AnyFinding, effect: Effect): Severity {
  const { code, answer } = finding;
  if (isUnknown(finding)) return 'advice';
  if (answer === 'no' || answer === 'reads only') return 'critical';
  const raised = raisedSeverities.get(code);
  if (raised !== undefined) return raised;
  return answer === 'unsure' || effect === 'loss' ? 'warning' : 'advice';
}

/** `severity`: that of the condition, if it declares one. */
export function rateVerdict(
  { name, effect, state, findings }: Omit<Verdict<AnyFinding>, 'maxAgeSeconds'>,
  severity?: Severity,
): RatedVerdict {
  return { name, state, findings: findings.map((one) => ({ ...one, severity: severity ?? rateFinding(one, effect) })) };
}

/** One fault may break two conditions, such as one of writing and one of a failover. The one with a remedy stands for it. */
export function listFindings(verdicts: readonly RatedVerdict[]): readonly RatedFinding[] {
  const all = verdicts.flatMap(({ findings }) => findings);
  const isExplained = ({ code, todo }: RatedFinding): boolean =>
    todo === undefined && all.some((other) => other.code === code && other.todo !== undefined);
  return removeRepeatedFindings(all.filter((one) => !isExplained(one)));
}

export function hasFailed({ findings }: RatedVerdict): boolean {
  return findings.some(({ severity }) => severity !== 'advice');
}
