// A process of scripts/mutants. The process loads the rules with all their mutants, and the unit tests, once. The
// process records which test reaches which mutant, and then tries one mutant after the other.
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { relative, resolve } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { transformSync } from 'esbuild';
import { withSwitches, type NumberedMutant } from './switches.ts';
import type { UnitTest } from './test-list.ts';
import { root } from '../../harness/checkout.ts';

export type Preparation = {
  /** All mutants of the files that are tried. */
  readonly mutants: readonly NumberedMutant[];
  readonly tests: readonly string[];
  /** Simulated schedules for each mutant of the agent's rules. */
  readonly schedules: number;
  /** The mutant that is in force from the start of the process, which tries no other; undefined: any may be tried. */
  readonly only?: number;
  /** With `only`: the titles of the tests, in their order. */
  readonly order?: readonly string[];
};

/**
 * `by`: the test that finds the mutant, or a schedule. `isSpoilt`: this process has to end, because a test that found a
 * mutant continues to fail. `order`: the answer to a preparation, the quickest test first.
 */
export type Verdict = {
  readonly by?: string;
  readonly isSpoilt?: boolean;
  readonly order?: readonly string[];
};

const testList = new URL('./test-list.ts', import.meta.url).href;

const none = -1;
const state = { active: none, reached: new Set<number>(), evaluations: 0, limit: Infinity };

/** The switches call it. A mutant may make a loop endless, which the number of calls shows on a slow machine too. */
function isMutant(id: number): boolean {
  if (++state.evaluations > state.limit) throw new Error('endless');
  if (state.active === none) state.reached.add(id);
  return state.active === id;
}
Object.assign(globalThis, { isMutant });

function loadWithSwitches(mutants: readonly NumberedMutant[]): void {
  registerHooks({
    resolve: (name, context, next) =>
      name === '@jest/globals' ? { url: testList, shortCircuit: true } : next(name, context),
    load: (url, context, next) => {
      if (!url.startsWith('file:') || !url.endsWith('.ts')) return next(url, context);
      const path = fileURLToPath(url);
      const text = readFileSync(path, 'utf8');
      const inFile = mutants.filter(({ file }) => file === relative(root, path));
      // As scripts/jest-transform.cjs does it.
      const { code } = transformSync(withSwitches(text, inFile), { loader: 'ts', format: 'esm', target: 'node26' });
      return { format: 'module', shortCircuit: true, source: code };
    },
  });
}

type Observation<Result = unknown> = {
  readonly result: Result;
  readonly reached: ReadonlySet<number>;
  readonly evaluations: number;
};

/** Returns the result of `run`, which mutants it reaches, and how often it reaches any. */
async function observe<Result>(run: () => Promise<Result>): Promise<Observation<Result>> {
  [state.reached, state.evaluations] = [new Set(), 0];
  const result = await run();
  return { result, reached: state.reached, evaluations: state.evaluations };
}

/** Returns true if `run` fails with the mutant in force. */
async function failsWith(id: number, limit: number, run: () => Promise<boolean>): Promise<boolean> {
  [state.active, state.evaluations, state.limit] = [id, 0, limit];
  try {
    return !(await run());
  } catch {
    return true;
  } finally {
    [state.active, state.limit] = [none, Infinity];
  }
}

/** A test with real processes or connections may fail once because the machine is busy. */
async function failsTwice(...run: Parameters<typeof failsWith>): Promise<boolean> {
  return (await failsWith(...run)) && failsWith(...run);
}

type KnownTest = Observation & { readonly test: UnitTest; readonly ms: number };

/** Returns the tests that succeed without a mutant, the quickest first. */
async function observeTests(): Promise<readonly KnownTest[]> {
  const { collected, passes } = await import('./test-list.ts');
  const known: KnownTest[] = [];
  for (const test of collected) {
    const began = performance.now();
    const seen = await observe(() => passes(test));
    if (seen.result) known.push({ ...seen, test, ms: performance.now() - began });
    else process.stderr.write(`fails without a change, and is left out: ${test.title}\n`);
  }
  return known.sort((a, b) => a.ms - b.ms);
}

async function keepsRules(schedules: number): Promise<boolean> {
  const { runBatch } = await import('../../harness/simulation/tally.ts');
  const batch = { variant: 'ours', wanted: { nodes: undefined, mode: undefined }, schedules: 50 } as const;
  for (let from = 1; from <= schedules; from += batch.schedules) {
    if (runBatch({ ...batch, from }).found.length > 0) return false;
    process.send?.('alive');
    await setImmediate();
  }
  return true;
}

async function load(tests: readonly string[]): Promise<void> {
  const { collect } = await import('./test-list.ts');
  await import('../../harness/simulation/tally.ts');
  for (const file of tests)
    await collect(relative(root, resolve(root, file)), () => import(pathToFileURL(resolve(root, file)).href));
}

/** Tries the mutant that is in force from the start. */
async function tryOnly(id: number, { tests, schedules, order = [] }: Preparation): Promise<Verdict> {
  const { collected, passes } = await import('./test-list.ts');
  if (await failsWith(id, Infinity, () => load(tests).then(() => true))) return { by: 'a file that cannot be loaded' };
  const places = new Map(order.map((title, place) => [title, place]));
  const placeOf = ({ title }: UnitTest): number => places.get(title) ?? -1;
  for (const test of collected.toSorted((a, b) => placeOf(a) - placeOf(b)))
    if (placeOf(test) >= 0 && (await failsTwice(id, endless, () => passes(test)))) return { by: test.title };
  return (await failsWith(id, Infinity, () => keepsRules(schedules))) ? { by: 'a schedule' } : {};
}

/** More switches than any test passes. */
const endless = 1e8;

let attempt = (_: number): Promise<Verdict> => Promise.resolve({});

/** Loads everything for the attempts that follow. */
async function prepare({ tests, schedules }: Preparation): Promise<Verdict> {
  await load(tests);
  const { passes } = await import('./test-list.ts');
  const known = await observeTests();
  const simulated = await observe(() => keepsRules(schedules));
  attempt = async (id) => {
    for (const { test, reached, evaluations } of known) {
      if (!reached.has(id) || !(await failsTwice(id, evaluations * 100 + 1e6, () => passes(test)))) continue;
      return { by: test.title, isSpoilt: !(await passes(test)) };
    }
    if (simulated.reached.has(id) && (await failsWith(id, Infinity, () => keepsRules(schedules))))
      return { by: 'a schedule' };
    return {};
  };
  return { order: known.map(({ test }) => test.title) };
}

async function answer(message: Preparation | number | 'end'): Promise<Verdict> {
  if (message === 'end') {
    await (await import('./test-list.ts')).endGroups();
    process.exit();
  }
  if (typeof message === 'number') return attempt(message);
  loadWithSwitches(message.mutants);
  return message.only === undefined ? prepare(message) : tryOnly(message.only, message);
}

process.on('message', (message: Preparation | number | 'end') => {
  void answer(message).then((verdict) => process.send?.(verdict));
});
