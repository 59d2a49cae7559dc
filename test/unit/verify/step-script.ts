// Runs the script or the program of a drill's step on this host, without pauses.
import { spawnSync } from 'node:child_process';
import type { Result } from '../../../lib/host/processes/exec.ts';
import type { StepProgram } from '../../../verify/drills/drill.ts';

/** `adapt` returns the script that runs in place of a command line. */
export function playScript(script: string | StepProgram, adapt: (line: string) => string): Promise<Result> {
  const run = (line: string): Promise<Result> => {
    const { status, stdout, stderr } = spawnSync('sh', { input: `${adapt(line)}\n`, encoding: 'utf8' });
    return Promise.resolve({ code: status ?? undefined, stdout, stderr });
  };
  return typeof script === 'string'
    ? run(script)
    : script({ run, pause: () => Promise.resolve(), isEnding: () => false });
}
