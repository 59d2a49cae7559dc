// The result of `cfha verify` or `cfha verify`, from which all reports are generated.
import type { DrillResult } from './drills/result.ts';
import type { Severity } from '../status/judge/condition.ts';
import { listFindings, type RatedVerdict } from '../status/judge/severity.ts';

export type VerificationResult = {
  readonly subject: 'region' | 'pair';
  readonly verdicts: readonly RatedVerdict[];
  readonly drills: readonly DrillResult[];
  /** Why no drill could run; undefined if the drills have started, or were not requested. */
  readonly refused: string | undefined;
  /** The differences between the state before and after the drills; undefined: the states were not compared. */
  readonly changed: readonly string[] | undefined;
  readonly beganMs: number;
  readonly endedMs: number;
};

/** Returns the codes of the findings that have one of these severities, each once. */
export function listCodes(verdicts: readonly RatedVerdict[], ...severities: readonly Severity[]): readonly string[] {
  const findings = listFindings(verdicts).filter(({ severity }) => severities.includes(severity));
  return [...new Set(findings.map(({ code }) => code))];
}

/** A critical finding prevents all drills. Returns undefined if there is none. */
export function describeCriticalProblem({
  subject,
  verdicts,
}: Pick<VerificationResult, 'subject' | 'verdicts'>): string | undefined {
  const codes = listCodes(verdicts, 'critical');
  return codes.length === 0 ? undefined : `the ${subject} is not healthy: ${codes.join(', ')}`;
}
