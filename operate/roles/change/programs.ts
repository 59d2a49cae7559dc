// Runs the short programs with which a command or the watcher changes the cluster.
import { OperationalError, type Argv, type Exec } from '../../../lib/host/processes/exec.ts';
import { writeAttributeArgv, type AttributeWrite } from '../../../lib/pacemaker/attributes.ts';

/** Returns the output. Throws `OperationalError` if the program fails. */
export async function runProgram(argv: Argv, exec: Exec): Promise<string> {
  const { code, stdout, stderr, failure } = await exec({ argv, timeoutMs: 10_000 });
  if (code !== 0) throw new OperationalError(`${argv[0]} has failed: ${failure ?? stderr.trim()}`);
  return stdout;
}

export async function writeAttribute(write: AttributeWrite, exec: Exec): Promise<void> {
  await runProgram(writeAttributeArgv(write), exec);
}

/** Unlike `systemctl is-active`, this counts a service of the type oneshot while it works. */
export async function isUnitWorking(unit: string, exec: Exec): Promise<boolean> {
  const state = await runProgram(['systemctl', 'show', '--property=ActiveState', '--value', unit], exec);
  return !['inactive', 'failed'].includes(state.trim());
}
