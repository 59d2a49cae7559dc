// The result of `cfha diagnose` for a terminal of 80 columns.
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { wrapWords } from '../../lib/host/text-box.ts';
import type { Diagnosis, DiagnosisStep } from './diagnosis.ts';

const verdictMarks = { held: 'ok   ', broken: 'FAIL ', unknown: '?    ' } as const;
const terminalColumns = 80;
const indent = ' '.repeat(verdictMarks.held.length);

export function formatDiagnosis({ steps, first, losses = [] }: Diagnosis): string {
  const broken = steps.filter(({ verdict }) => verdict === 'broken').length;
  const summary =
    first === undefined
      ? `No step of ${steps.length} found a problem.`
      : `${broken} of ${steps.length} steps found a problem. Begin with:\n  ${cleanLine(first, 2000)}`;
  const reactions = losses.map(({ node, says }) => cleanLine(`If ${node} were lost now: ${says}`));
  return `${[...steps.flatMap(formatStep), '', ...reactions, summary].join('\n')}\n`;
}

function wrap(prefix: string, text: string): readonly string[] {
  const lines = wrapWords(text, terminalColumns - prefix.length);
  return lines.map((line, n) => (n === 0 ? prefix : ' '.repeat(prefix.length)) + line);
}

/** Findings with the same remedy share its line, which is not wrapped, so that an administrator can copy it. */
function formatStep({ topic, says, verdict, found }: DiagnosisStep): readonly string[] {
  const lines = [...wrap(verdictMarks[verdict], `${topic}: ${says}`)];
  for (const [command, faults] of Map.groupBy(found, (one) => one.command)) {
    lines.push(...faults.flatMap((one) => wrap(`${indent}- `, `${cleanLine(one.says)} (${one.code})`)));
    if (command !== undefined) lines.push(`${indent}Run: ${cleanLine(command, 2000)}`);
  }
  return lines;
}
