// The only way to skip a unit test. The run prints a skipped test by its name, so the name gets the reason.
import { describe, it } from '@jest/globals';
import { isRoot } from './service-user.ts';

type Declare = (name: string, ...rest: never[]) => void;
type Skippable = Readonly<{ it: typeof it.skip; describe: typeof describe.skip }>;

/** Returns `it` and `describe` for tests that need something. If this machine lacks it, the tests are skipped. */
export function needing(what: string, isThere: boolean): Skippable {
  if (isThere) return { it, describe };
  return { it: addReason(it.skip, `needs ${what}`), describe: addReason(describe.skip, `needs ${what}`) };
}

export const asRoot = needing('root', isRoot);

function addReason<T extends Declare & { each: (table: never) => Declare }>(skip: T, reason: string): T {
  const rename =
    (declare: Declare): Declare =>
    (name, ...rest) =>
      declare(`${name} (${reason})`, ...rest);
  return Object.assign(rename(skip), skip, { each: (table: never) => rename(skip.each(table)) });
}
