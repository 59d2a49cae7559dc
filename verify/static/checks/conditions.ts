// Presents the conditions of `cfha status` as checks, so that `cfha verify` knows every fault that the status knows.
import type { ProblemCode } from '../../../meta/status/problems.ts';
import type { WarningCode } from '../../../meta/status/warnings.ts';
import type { Effect } from '../../../status/judge/condition.ts';
import {
  createUnknownVerdict,
  failIfProblems,
  type Check,
  type CheckVerdict,
} from '../../../status/judge/configuration/check.ts';
import { removeRepeatedFindings } from '../../../status/judge/finding.ts';
import type { ReportedCondition, ReportedProblem } from '../../../status/report/status-object.ts';
import { readCause } from '../../../status/report/wording.ts';
import type { NodeFacts, RegionCheck, VerifyFacts } from '../facts.ts';

type Selection = (finding: ReportedProblem) => boolean;

function judgeReports(all: readonly ReportedCondition[], effect: readonly Effect[], counts: Selection): CheckVerdict {
  const conditions = all.filter((one) => effect.some((name) => name === one.effect));
  if (conditions.length === 0) return createUnknownVerdict('no node reports the conditions of cfha status');
  const findings = removeRepeatedFindings(conditions.flatMap((one) => one.findings.filter(counts)));
  const isOpen = ({ answer }: ReportedProblem): boolean => answer === 'unknown' || answer === 'not yet';
  const [first] = findings;
  if (first !== undefined && findings.every(isOpen)) return createUnknownVerdict(describeFinding(first));
  const listNames = (state: string) => new Set(conditions.filter((one) => one.state === state).map(({ name }) => name));
  return failIfProblems(
    findings.filter((one) => !isOpen(one)).map(describeFinding),
    `${listNames('holds').size} conditions hold, and ${listNames('unknown').size} are unknown`,
  );
}

function describeFinding(finding: ReportedProblem): string {
  return `${readCause(finding)} [${finding.code}]${finding.todo === '' ? '' : `. To do: ${finding.todo}`}`;
}

/**
 * Returns what the nodes' statuses report under these codes, so that a check of the same fault never holds against the
 * status.
 */
export function describeStatusFindings(
  nodes: readonly NodeFacts[],
  ...codes: readonly (ProblemCode | WarningCode)[]
): readonly string[] {
  const findings = nodes.flatMap(({ status }) => status?.conditions ?? []).flatMap((one) => one.findings);
  return removeRepeatedFindings(findings.filter(({ code }) => codes.some((one) => one === code))).map(readCause);
}

const common = {
  asks: 'nodes',
  source: 'docs/concepts/readiness.md',
  remedy: 'follow the line "To do" of cfha status',
} as const;

const checks: readonly Check<readonly ReportedCondition[]>[] = [
  {
    code: 'STATUS_WRITABLE',
    severity: 'critical',
    says: 'cfha status finds that the application can write',
    judge: (facts) => judgeReports(facts, ['writing'], () => true),
    ...common,
  },
  {
    code: 'STATUS_FAILOVER',
    severity: 'critical',
    says: 'cfha status finds nothing with which a failover would fail',
    judge: (facts) => judgeReports(facts, ['failover'], ({ answer }) => answer !== 'unsure'),
    ...common,
  },
  {
    code: 'STATUS_RISKS',
    severity: 'warning',
    says: 'cfha status finds nothing that may harm a failover, or lose commits',
    judge: (facts) => judgeReports(facts, ['failover', 'loss'], ({ answer }) => (answer ?? 'unsure') === 'unsure'),
    ...common,
  },
  {
    code: 'STATUS_WARNINGS',
    severity: 'advice',
    says: 'cfha status has no other warning',
    judge: (facts) => judgeReports(facts, ['upkeep'], ({ code }) => code !== 'NODE_REPORTS'),
    ...common,
  },
];

export function buildConditionChecks<Facts>(
  read: (facts: Facts) => readonly ReportedCondition[],
): readonly Check<Facts>[] {
  return checks.map((check) => ({ ...check, judge: (facts) => check.judge(read(facts)) }));
}

export const conditionChecks: readonly RegionCheck[] = buildConditionChecks(({ nodes }: VerifyFacts) =>
  nodes.flatMap(({ status }) => status?.conditions ?? []),
);
