// Every case there is: what the files in cases/ export.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Case } from './case.ts';
import { numbers } from './numbers.ts';

const folder = join(import.meta.dirname, 'cases');

/** A case and the file that exports it. */
type CaseFile = Readonly<{ file: string; case: Case }>;

/** The cases in the order of their numbers. Throws an error that lists all faults of the files. */
export async function readCases(): Promise<readonly Case[]> {
  const files = readdirSync(folder).filter((file) => file.endsWith('.ts'));
  const all = (await Promise.all(files.map(readCaseFile))).flat();
  const wrong = findFaults(all);
  if (wrong.length > 0) throw new Error(wrong.join('\n'));
  return all.map((each) => each.case).sort((a, b) => a.number - b.number);
}

async function readCaseFile(file: string): Promise<readonly CaseFile[]> {
  const module = (await import(join(folder, file))) as { cases?: readonly Case[] };
  if (!Array.isArray(module.cases)) throw new Error(`test/suites/agent/incidents/cases/${file} exports no cases`);
  return (module.cases as readonly Case[]).map((each) => ({ file, case: each }));
}

/** Returns the faults of the files, each as a sentence. */
export function findFaults(all: readonly CaseFile[]): readonly string[] {
  return all.flatMap(({ file, case: { number, title } }, index) => {
    const prefix = `${String(number).padStart(2, '0')}-`;
    const twice = all.findIndex((other) => other.case.number === number && other.case.title === title) !== index;
    return [
      ...(numbers.includes(number) ? [] : [`${file}: there is no report ${number}`]),
      ...(file.startsWith(prefix) ? [] : [`${file}: a case of report ${number} is in a file ${prefix}….ts`]),
      ...(twice ? [`${file}: there are two cases "${title}" of report ${number}`] : []),
    ];
  });
}

/** The reports that have no case. */
export function missingIn(all: readonly Case[]): readonly number[] {
  return numbers.filter((number) => !all.some((each) => each.number === number));
}
