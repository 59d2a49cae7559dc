// What both ends of a node call agree on. Pure.
import type { Argv } from '../processes/exec.ts';

/** A command has these words where the executable of this build belongs. They may follow a prefix, such as flock. */
export const nodeCallWords = ['cfha', 'node-call'] as const;

/**
 * Names the build that the caller expects. Without this variable cfha knows no node calls. sudo removes it, so a user
 * whom sudoers limits to cfha cannot make one.
 */
export const buildVariable = 'CFHA_NODE_CALL';

/** The value of `buildVariable` where a process calls its own executable. */
export const ownBuild = 'own';

/** The name of the bundle that has all calls. Its hash identifies a build, on every architecture. */
export const callBundleName = 'node-call.cjs';

/** The exit code of a cfha of another build. Nothing has run. */
export const otherBuildCode = 2;

/** Returns -1 for a command that is no node call. */
export function findCallIndex(argv: readonly string[]): number {
  return argv.findIndex((word, at) => word === nodeCallWords[0] && argv[at + 1] === nodeCallWords[1]);
}

/** Returns a node call with `program` in place of the word `cfha`. */
export function withProgram(argv: Argv, program: Argv): Argv {
  const at = findCallIndex(argv);
  return [...argv.slice(0, at), ...program, ...argv.slice(at + 1)] as readonly string[] as Argv;
}
