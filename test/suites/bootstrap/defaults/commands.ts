// The administrator's commands, with the region file of a stage.
import assert from 'node:assert/strict';
import type { Stage } from '../../../harness/region/stage.ts';

/** Returns all that the command prints. */
export async function expectExit(
  stage: Stage,
  code: number,
  command: string,
  ...options: readonly string[]
): Promise<string> {
  const argv = [stage.cfha, command, stage.region.path, ...options];
  const { code: found, stdout, stderr } = await stage.on('admin', argv, { timeoutMs: 1_200_000 });
  stage.say(`$ cfha ${[command, 'region.yaml', ...options].join(' ')}\n${stderr}${stdout}`.trim());
  assert.equal(found, code, `the exit code of cfha ${command}`);
  return stdout + stderr;
}
