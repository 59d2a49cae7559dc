// Fails if a command that changes data or roles, or the plan of a change, has no case on real servers in the default run.
import { program } from '../../../../cli/command-list.ts';
import { listCommands, omitHidden } from '../../../../cli/command-tree.ts';
import { readCheckout } from '../../../harness/cache/sources.ts';
import { say } from '../../../harness/suite/case.ts';
import type { Entry } from '../../../harness/suite/entry.ts';
import { listCases } from '../part-sources.ts';
import { parts } from '../parts.ts';
import { findCoverageProblems, findPlanProblems } from './coverage.ts';

const sources = readCheckout();
const problems: string[] = [];
const cases: Entry[] = [];
for (const part of parts) {
  const own = (await listCases(part, sources)).filter(({ level }) => level !== 'full');
  if (part.fullOnly)
    problems.push(...own.map(({ name }) => `the default run leaves out ${part.name}, but it has "${name}"`));
  else if (!part.takesTurns) cases.push(...own);
}
const commands = listCommands(omitHidden(program))
  .filter(({ command }) => command?.effect === 'changes data')
  .map(({ name }) => name.replace(/^cfha /, ''));
problems.push(...findCoverageProblems(commands, cases), ...findPlanProblems(listCommands(program), cases));

problems.forEach(say);
process.exitCode = problems.length > 0 ? 1 : 0;
