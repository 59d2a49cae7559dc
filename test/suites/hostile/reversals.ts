// Disables the mechanisms of test/suites/hostile/mechanisms.ts one after the other, and runs the cases that have to
// fail then. A case that passes proves nothing. Each trial has its own copy of the sources.
//   scripts/with-node test/suites/hostile/reversals.ts [--case TEXT …]    TEXT: a part of the name of a mechanism or of a case
import { execFile } from 'node:child_process';
import { chmodSync, cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { readCheckout } from '../../harness/cache/sources.ts';
import { root } from '../../harness/checkout.ts';
import { mechanisms, reversed, type Mechanism } from './mechanisms.ts';
import { notRun } from './proofs.ts';

const { values: options } = parseArgs({ options: { case: { type: 'string', multiple: true, default: [] } } });

const copies: string[] = [];
process.once('exit', () => copies.forEach((copy) => rmSync(copy, { recursive: true, force: true })));

/** Copies the sources as they are now, committed or not. */
function copySources(): string {
  const copy = mkdtempSync('/var/tmp/cfha-reversed-');
  copies.push(copy);
  chmodSync(copy, 0o755);
  for (const name of readCheckout().files) cpSync(join(root, name), join(copy, name));
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  return copy;
}

type CaseResult = { readonly name: string; readonly result: 'failed' | 'passed' | 'not run'; readonly problem: string };

/** Reads the output of test/suites/hostile/run.ts. */
function resultOf(name: string, output: readonly string[]): CaseResult {
  const at = output.findIndex((line) => line.slice(5).startsWith(`${name} (`));
  const problem = output[at + 1]?.trim() ?? '';
  if (at < 0 || problem.includes(notRun)) return { name, result: 'not run', problem };
  const hasFailed = output[at]?.startsWith('FAIL') === true;
  return hasFailed ? { name, result: 'failed', problem } : { name, result: 'passed', problem: '' };
}

async function tryWithout({ reversals, cases }: Mechanism): Promise<readonly CaseResult[]> {
  const copy = copySources();
  const run = (...argv: readonly string[]): Promise<string> =>
    new Promise((resolve) => {
      execFile(process.execPath, argv, { cwd: copy, maxBuffer: 2 ** 28 }, (_, stdout, stderr) =>
        resolve(stdout + stderr),
      );
    });
  try {
    for (const reversal of reversals) {
      const file = join(copy, reversal.file);
      writeFileSync(file, reversed(readFileSync(file, 'utf8'), reversal));
    }
    const built = await run('scripts/build.ts');
    const output = await run(
      'test/suites/hostile/run.ts',
      '--seed=1',
      '--proofs',
      ...cases.flatMap((name) => ['--case', name]),
    );
    const results = cases.map((name) => resultOf(name, output.split('\n')));
    if (results.some(({ result }) => result === 'not run')) process.stderr.write(built + output);
    return results;
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

function report({ name, reversals }: Mechanism, results: readonly CaseResult[]): boolean {
  const failed = results.filter(({ result }) => result === 'failed').length;
  const isNeeded = failed === results.length;
  const files = [...new Set(reversals.map(({ file }) => file))].join(', ');
  console.log(`${name} | ${files} | ${failed} of ${results.length} | ${isNeeded ? 'ok' : 'FAILED'}`);
  for (const one of results) console.log(`    ${one.result}: ${one.name}: ${one.problem.slice(0, 160)}`);
  return isNeeded;
}

for (const [signal, number] of [
  ['SIGINT', 2],
  ['SIGTERM', 15],
  ['SIGHUP', 1],
] as const)
  process.once(signal, () => process.exit(128 + number));

const chosen = mechanisms.filter(
  ({ name, cases }) =>
    options.case.length === 0 || options.case.some((text) => [name, ...cases].some((one) => one.includes(text))),
);
console.log('mechanism | reverted in | cases that failed | result');
if (chosen.length === 0) process.exitCode = 1;
for (const mechanism of chosen) if (!report(mechanism, await tryWithout(mechanism))) process.exitCode = 1;
