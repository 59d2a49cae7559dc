// Scripts that take the place of programs which this machine cannot run.
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { programPath, type Argv } from '../../../../lib/host/processes/exec.ts';

/** Writes the scripts below `root`. Returns the start of a command that finds them before the real programs. */
export function placeStandIns(root: string, scripts: Readonly<Record<string, string>>): Argv {
  const folder = mkdtempSync(join(root, 'bin-'));
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return ['env', `PATH=${folder}:${programPath}`];
}
