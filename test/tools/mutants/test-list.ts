// Takes the place of @jest/globals: collects the unit tests, so that one process runs each of them many times.
import { createRequire } from 'node:module';

type Body = (...row: readonly unknown[]) => unknown;
type Hook = () => unknown;
type HookKind = 'beforeAll' | 'beforeEach' | 'afterEach' | 'afterAll';
type Group = Readonly<Record<HookKind, Hook[]>> & { readonly title: string; hasBegun: boolean };

export type UnitTest = { readonly title: string; readonly groups: readonly Group[]; readonly body: Hook };

const fromJest = createRequire(createRequire(import.meta.url).resolve('@jest/globals'));
export const { jestExpect: expect } = fromJest('@jest/expect') as { readonly jestExpect: unknown };

export const collected: UnitTest[] = [];
let groups: readonly Group[] = [];

const hooks = () => ({ beforeAll: [], beforeEach: [], afterEach: [], afterAll: [] });
const aGroup = (title: string): Group => ({ title, hasBegun: false, ...hooks() });

/** Collects the tests of a file while `load` imports it. */
export async function collect(file: string, load: () => Promise<unknown>): Promise<void> {
  groups = [aGroup(file)];
  await load();
}

type Declare = (title: string, body: Body, timeout?: number) => void;

/** Adds what Jest has beside the plain function. Tests that are skipped, or have to fail, are left out. */
function withVariants(declare: Declare) {
  const each = (rows: readonly unknown[]) => (title: string, body: Body) => {
    const areLists = rows.every(Array.isArray);
    for (const row of rows) declare(title, () => body(...(areLists ? (row as readonly unknown[]) : [row])));
  };
  const none = Object.assign(() => undefined, { each: () => () => undefined });
  return Object.assign(declare, { each, skip: none, failing: none });
}

const declareTest: Declare = (title, body) => {
  collected.push({ title: [...groups.map((group) => group.title), title].join(' > '), groups, body: () => body() });
};
export const it = withVariants((...test) => declareTest(...test));
export const test = withVariants((...one) => declareTest(...one));

export const describe = withVariants((title, body) => {
  const outer = groups;
  groups = [...outer, aGroup(title)];
  body();
  groups = outer;
});

const hook = (kind: HookKind) => (run: Hook) => void groups.at(-1)?.[kind].push(run);
export const beforeAll = hook('beforeAll');
export const beforeEach = hook('beforeEach');
export const afterEach = hook('afterEach');
export const afterAll = hook('afterAll');

/**
 * Runs a test with its hooks; returns false if it fails. `beforeAll` runs once, and `afterAll` at the end of the
 * process.
 */
export async function passes({ groups: around, body }: UnitTest): Promise<boolean> {
  const inwards = (kind: HookKind) => around.flatMap((group) => group[kind]);
  const outwards = (kind: HookKind) => around.toReversed().flatMap((group) => group[kind]);
  const failures: unknown[] = [];
  const attempt = async (run: Hook): Promise<void> => {
    try {
      await run();
    } catch (error) {
      failures.push(error);
    }
  };
  for (const group of around) {
    if (!group.hasBegun) for (const run of group.beforeAll) await attempt(run);
    group.hasBegun ||= failures.length === 0;
  }
  for (const run of inwards('beforeEach')) await attempt(run);
  if (failures.length === 0) await attempt(body);
  for (const run of outwards('afterEach')) await attempt(run);
  return failures.length === 0;
}

/** Removes what the tests have left: directories, servers. */
export async function endGroups(): Promise<void> {
  const started = new Set(collected.flatMap((one) => one.groups.filter((group) => group.hasBegun).toReversed()));
  for (const run of [...started].flatMap((group) => group.afterAll))
    try {
      await run();
    } catch {
      // A mutant may have broken it.
    }
}
