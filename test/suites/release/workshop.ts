// The files that the tests of a release examine. Each is made when the first test asks for it.
import { execFileSync, spawnSync, type SpawnSyncOptions } from 'node:child_process';
import { join } from 'node:path';
import { makePackages, type Packages } from '../../harness/packages/packages.ts';
import type { Case } from '../../harness/suite/case.ts';
import type { Level } from '../../harness/suite/entry.ts';
import { root } from '../../harness/checkout.ts';

export type Workshop = Readonly<{
  /** A folder for temporary files. */
  folder: string;
  /** Returns the folder with the output of scripts/share/main.ts. */
  share: () => string;
  /** Returns the packages for this machine. */
  packages: () => Packages;
}>;

export function openWorkshop(folder: string): Workshop {
  const made: { share?: string; packages?: Packages } = {};
  const generateShare = (): string => {
    execFileSync(process.execPath, [join(root, 'scripts/share/main.ts'), join(folder, 'share')]);
    return join(folder, 'share');
  };
  return {
    folder,
    share: () => (made.share ??= generateShare()),
    packages: () => (made.packages ??= makePackages(root)),
  };
}

/** Returns a test from a function that returns its problems. */
export function defineCase(
  name: string,
  level: Level,
  findProblems: (workshop: Workshop) => readonly string[],
): Case<Workshop> {
  return { name, level, play: (workshop) => Promise.resolve(findProblems(workshop)) };
}

/** Runs a program, and returns its exit code and all that it has printed. Throws if the program does not start. */
export function runProgram(
  [program = '', ...args]: readonly string[],
  options: SpawnSyncOptions = {},
): { code: number | null; text: string } {
  const { status, stdout, stderr, error } = spawnSync(program, args, {
    maxBuffer: Infinity,
    ...options,
    encoding: 'utf8',
  });
  if (error !== undefined) throw error;
  return { code: status, text: stdout + stderr };
}

/** Returns the problem, unless the condition holds. */
export const unless = (holds: boolean, problem: string): readonly string[] => (holds ? [] : [problem]);
