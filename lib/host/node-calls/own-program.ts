// Lets a node call on this host run in this very executable, even if an upgrade has replaced its file.
import { fileURLToPath } from 'node:url';
import type { Command } from '../processes/exec.ts';
import { compilerFlags } from '../processes/v8-flags.ts';
import { buildVariable, findCallIndex, ownBuild, withProgram } from './protocol.ts';

/** Returns a node call as this host runs it, and any other command unchanged. */
export function resolveOwnCall<Given extends Command>(command: Given): Given {
  const at = findCallIndex(command.argv);
  if (at < 0) return command;
  const given = { ...command, env: { ...command.env, [buildVariable]: ownBuild } };
  // The module is loaded late, because the agent's start-up snapshot has this file.
  if (!process.getBuiltinModule('node:sea').isSea()) {
    const source = fileURLToPath(new URL('../../../scripts/node-call.ts', import.meta.url));
    return { ...given, argv: withProgram(given.argv, [process.execPath, ...compilerFlags, source]) };
  }
  if (at === 0) return { ...given, argv: withProgram(given.argv, ['/proc/self/exe']) };
  // The file is opened at once: a prefix may wait for a lock until this process has ended and another has its id.
  const opener = ['sh', '-c', 'exec "$@" 9<"$0"', `/proc/${process.pid}/exe`] as const;
  return { ...given, argv: [...opener, ...withProgram(given.argv, ['/proc/self/fd/9'])] };
}
