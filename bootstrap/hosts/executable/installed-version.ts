// Finds the version of the cfha that is installed on a node, and the package manager that has installed it, if any.
import * as z from 'zod';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { askProgram } from '../../../lib/host/processes/ask.ts';
import { succeeds } from '../../../lib/host/processes/checked.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { executablePath } from '../../../meta/executable-path.ts';
import { readRights } from '../../../node/facts/owners.ts';

async function findInstaller(exec: Exec): Promise<string | undefined> {
  if (await succeeds(exec, ['dpkg-query', '--search', executablePath])) return 'dpkg -i';
  return (await succeeds(exec, ['rpm', '--query', '--file', executablePath])) ? 'rpm -U --oldpackage' : undefined;
}

export const installedVersionCall = defineNodeCall({
  name: 'installed-version',
  request: z.object({}),
  answer: z.object({ versionLine: z.string(), installer: z.string().optional() }),
  run: async (_, { exec }) => {
    const [printed = '', installer] = await Promise.all([
      // Root executes the file only if root owns it.
      readRights(executablePath)?.uid === 0 ? askProgram(exec, [executablePath, '--version'], 60) : undefined,
      findInstaller(exec),
    ]);
    return { versionLine: printed.split('\n')[0] ?? '', installer };
  },
});
