// shellcheck reads every shell program that runs on a node:  scripts/with-node test/suites/shell/run.ts
import { none, countsLine, sum, type Counts } from '../../harness/suite/counts.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import { run } from '../../harness/testbed/processes.ts';
import { shellPrograms } from './programs.ts';

/** What is meant: programs in quotes for another shell, variables that a subshell has for itself, a list of one, ASCII letters. */
const meant = ['SC2016', 'SC2030', 'SC2031', 'SC2043', 'SC2018', 'SC2019', 'SC1091', 'SC2012'];

const say = (line: string): void => void process.stdout.write(`${line}\n`);

async function check([name, program]: readonly [string, string]): Promise<Counts> {
  const args = ['--shell=sh', '--format=gcc', `--exclude=${meant.join(',')}`, '-'];
  const { code, stdout } = await run({ file: 'shellcheck', args }, { input: program });
  if (code === 0) return { passed: 1, failed: 0, skipped: 0 };
  say(`FAIL ${name}\n${stdout}`);
  return { passed: 0, failed: 1, skipped: 0 };
}

installPackages({ shellcheck: '/usr/bin/shellcheck' });
const programs = Object.entries(await shellPrograms());
const all = await Promise.all(programs.map(check));
const counts = all.reduce((before, one) => sum([before, one]), none);
say(countsLine(counts));
process.exitCode = counts.failed === 0 && counts.passed > 20 ? 0 : 1;
