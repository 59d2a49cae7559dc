// Processes that try mutants: one that tries many, and a new one for a mutant that changes what is computed at its
// start.
import { execFileSync, fork, type ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../harness/checkout.ts';
import type { NumberedMutant } from './switches.ts';
import type { Preparation, Verdict } from './trial.ts';
import { productFolders } from '../../../scripts/folders.ts';

/**
 * A mutant may make a loop endless that no switch counts. A process reports more often than this, also on a slow
 * machine.
 */
const silenceMs = 600_000;

const folders = [...productFolders, 'test'];
const jest = [
  '--experimental-vm-modules',
  '--no-warnings',
  'node_modules/jest/bin/jest.js',
  '--roots',
  ...folders,
] as const;

/** The mocks and timers of the object `jest` exist only under Jest's own runner. */
const usesJestObject = (test: string): boolean =>
  /\bjest\b[^}]*\} from '@jest\/globals'/.test(readFileSync(test, 'utf8'));

/** Returns the unit tests that import one of the files, directly or not, and that test-list.ts can run. */
export function relatedTests(files: readonly string[]): readonly string[] {
  const args = [...jest, '--listTests', '--findRelatedTests', ...files];
  const tests = execFileSync(process.execPath, args, { cwd: root, encoding: 'utf8' }).split('\n');
  return tests.filter((test) => test !== '' && !usesJestObject(test));
}

/** Returns the answer of a process; undefined: it has ended, or is silent. */
function answerOf(child: ChildProcess, message: Preparation | number): Promise<Verdict | undefined> {
  return new Promise((done) => {
    const end = (verdict: Verdict | undefined): void => {
      clearTimeout(timer);
      child.removeAllListeners();
      done(verdict);
    };
    const timer = setTimeout(() => end(undefined), silenceMs);
    child.on('message', (answer: Verdict | 'alive') => (answer === 'alive' ? timer.refresh() : end(answer)));
    child.on('exit', () => end(undefined));
    child.send(message);
  });
}

/** Tries each mutant that `next` returns. `report`: the test that finds it; undefined: none. */
export async function tryMutants(
  preparation: Preparation,
  next: () => NumberedMutant | undefined,
  report: (mutant: NumberedMutant, by: string | undefined) => void,
): Promise<void> {
  let trial: Trial | undefined;
  for (let mutant = next(); mutant !== undefined; mutant = next()) {
    trial ??= await start(preparation);
    const verdict = (await answerOf(trial.child, mutant.id)) ?? { by: 'a process that did not end', isSpoilt: true };
    // A file may remember what it computed before the mutant was in force.
    report(mutant, verdict.by ?? (await tryAlone(mutant, trial.preparation)));
    if (verdict.isSpoilt !== true) continue;
    await end(trial.child);
    trial = undefined;
  }
  if (trial !== undefined) await end(trial.child);
}

type Trial = { readonly child: ChildProcess; readonly preparation: Preparation };

/** Ends a process after it has removed what its tests have left. */
async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const timer = setTimeout(() => child.kill('SIGKILL'), 10_000);
  await new Promise((done) => {
    child.once('exit', done);
    child.send('end');
  });
  clearTimeout(timer);
}

function newProcess(): ChildProcess {
  return fork(join(import.meta.dirname, 'trial.ts'), { cwd: root, execArgv: ['--no-warnings'] });
}

async function start(preparation: Preparation): Promise<Trial> {
  const child = newProcess();
  const { order } = (await answerOf(child, preparation)) ?? {};
  if (order === undefined) throw new Error('the tests cannot be loaded with the mutants');
  return { child, preparation: { ...preparation, order } };
}

/** Returns what finds a mutant that is in force from the start of a process. */
async function tryAlone({ id }: NumberedMutant, preparation: Preparation): Promise<string | undefined> {
  const child = newProcess();
  const verdict = await answerOf(child, { ...preparation, only: id });
  await end(child);
  return verdict === undefined ? 'a process that did not end' : verdict.by;
}
