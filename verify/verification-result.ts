// The result of `cfha verify` or `cfha sites verify`, from which all reports are generated.
import type { DrillResult } from './drills/result.ts';
import type { JudgedCheck } from '../status/judge/configuration/check.ts';

export type VerificationResult = {
  readonly subject: 'region' | 'pair';
  readonly checks: readonly JudgedCheck[];
  readonly drills: readonly DrillResult[];
  /** Why no drill could run; undefined if the drills have started, or were not requested. */
  readonly refused: string | undefined;
  /** The differences between the state before and after the drills; undefined: the states were not compared. */
  readonly changed: readonly string[] | undefined;
  readonly beganMs: number;
  readonly endedMs: number;
};

/**
 * Returns a message that lists the failed critical checks; undefined if there are none. Any such failure prevents all
 * drills.
 */
export function describeCriticalProblem({
  subject,
  checks,
}: Pick<VerificationResult, 'subject' | 'checks'>): string | undefined {
  const critical = checks.filter(({ verdict, severity }) => verdict === 'broken' && severity === 'critical');
  return critical.length === 0
    ? undefined
    : `the ${subject} is not healthy: ${critical.map(({ code }) => code).join(', ')}`;
}
