// The result of `cfha diagnose` for a terminal of 80 columns.
import { cleanLine } from '../lib/host/foreign-text.ts';
import { wrapWords } from '../lib/host/text-box.ts';
import type { Diagnosis, JudgedStep } from './diagnosis.ts';

const verdictMarks = { held: 'ok  ', broken: 'FAIL', unknown: '?   ' } as const;
const terminalColumns = 80;
const lineIndent = ' '.repeat(9);

export function formatDiagnosis({ steps, first, losses = [] }: Diagnosis): string {
  const broken = steps.filter(({ verdict }) => verdict === 'broken').length;
  const summary =
    first === undefined
      ? `No step of ${steps.length} found a problem.`
      : `${broken} of ${steps.length} steps found a problem. Begin with:\n  ${first}`;
  const reactions = losses.map(({ node, says }) => cleanLine(`If ${node} were lost now: ${says}`));
  return `${[...steps.flatMap(formatStep), '', ...reactions, summary].join('\n')}\n`;
}

/**
 * Returns the lines of one diagnosis step. The suggested command is not wrapped, so that an administrator can copy it.
 */
function formatStep({ section, says, verdict, found, command }: JudgedStep): readonly string[] {
  const [first = '', ...rest] = wrapWords(says, terminalColumns - lineIndent.length);
  const evidence = found.map((one) => `${cleanLine(one.says)} (${one.code})`);
  return [
    `${verdictMarks[verdict]} ${section.padEnd(3)} ${first}`,
    ...rest.map((line) => lineIndent + line),
    ...evidence.flatMap((text) =>
      wrapWords(text, terminalColumns - lineIndent.length - 2).map(
        (line, n) => `${lineIndent}${n === 0 ? '- ' : '  '}${line}`,
      ),
    ),
    ...(command === undefined ? [] : [`${lineIndent}Run: ${command}`]),
  ];
}
