// The results of the static checks for a terminal.
import { isFailedCheck } from '../static/checks.ts';
import type { JudgedCheck } from '../../status/judge/configuration/check.ts';

const verdictMarks = { held: 'ok  ', broken: 'FAIL', unknown: '?   ', 'without object': '-   ' } as const;

function formatBrokenCheck(check: JudgedCheck): readonly string[] {
  const { code, severity, says, evidence, remedy, source } = check;
  return [
    `${isFailedCheck(check) ? 'FAIL' : 'note'} ${code} (${severity}): ${says}`,
    ...evidence.map((line) => `       found: ${line}`),
    `       remedy: ${remedy}`,
    `       source: ${source}`,
  ];
}

function formatCheck({ verdict, code, says, evidence }: JudgedCheck): string {
  const why = verdict === 'unknown' ? `: ${evidence.join('; ')}` : '';
  return `${verdictMarks[verdict]} ${code}: ${says}${why}`;
}

/**
 * Returns the failed checks and a summary. With `all`, the text also lists the other checks. Those come first, so that
 * the failed checks stay on the screen.
 */
export function formatChecks(judged: readonly JudgedCheck[], all: boolean): string {
  const bad = judged.filter(({ verdict }) => verdict === 'broken');
  // HOST_LOSS is printed with either answer, because an administrator must know which one applies.
  const rest = judged.filter(({ verdict, code }) =>
    all ? verdict !== 'broken' : verdict === 'held' && code === 'HOST_LOSS',
  );
  return [...rest.map(formatCheck), ...bad.flatMap(formatBrokenCheck), formatVerdictCounts(judged), ''].join('\n');
}

/**
 * Returns how many checks have each verdict. `held` counts passed checks, and `advised` counts failed checks of the
 * severity `advice`.
 */
export function formatVerdictCounts(judged: readonly JudgedCheck[]): string {
  const count = (verdict: JudgedCheck['verdict']) => judged.filter((one) => one.verdict === verdict).length;
  const fails = judged.filter(isFailedCheck).length;
  const notes = count('broken') - fails;
  return `${String(judged.length)} checks: ${String(count('held'))} held, ${String(fails)} broken, ${String(notes)} advised, ${String(count('without object'))} not applicable, ${String(count('unknown'))} unknown`;
}
