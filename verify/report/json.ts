// The report of `cfha verify` as one line of JSON.
import type { RatedVerdict } from '../../status/judge/severity.ts';
import { replaceUndefined } from '../../status/report/condition-json.ts';
import { wordFinding } from '../../status/report/wording.ts';
import type { VerificationResult } from '../verification-result.ts';
import { judgeVerification } from './text.ts';

/** The conditions are those of `cfha status --json`, and each finding has its severity. */
export function buildVerdictsJson(verdicts: readonly RatedVerdict[]) {
  return verdicts.map(({ name, state, findings }) => ({
    name,
    state,
    findings: findings.map((one) => replaceUndefined({ ...wordFinding(one), severity: one.severity })),
  }));
}

/** Returns the verdict and the results of all conditions and drills, without the facts that were collected for them. */
export function formatJsonReport(result: VerificationResult): string {
  const { subject, verdicts, drills, refused = null, changed = null, beganMs, endedMs } = result;
  const verdict = judgeVerification(result);
  const conditions = buildVerdictsJson(verdicts);
  return `${JSON.stringify({ verdict, subject, conditions, drills, refused, changed, beganMs, endedMs })}\n`;
}
