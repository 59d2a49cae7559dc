// What bootstrap does with the cfha executable on a node: find its version and its package manager, and install it.
import { dirname } from 'node:path';
import * as z from 'zod';
import { isRootControlledPath } from '../../../lib/host/files/as-owner.ts';
import { copyFile } from '../../../lib/host/files/disk.ts';
import { fingerprintFile, draftSuffix } from '../../../lib/host/files/transfer.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { askProgram } from '../../../lib/host/processes/ask.ts';
import { succeeds } from '../../../lib/host/processes/checked.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { readRights } from '../../../lib/node/facts/owners.ts';
import { executablePath } from '../../../region/inventory/paths.ts';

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

/** The kernel lets no process write to a program that runs, so the file that is hashed is the one that is copied. */
const ownFile = '/proc/self/exe';

/** Installs the executable that answers the call. The node has that file already, so it need not be sent again. */
export const installOwnCall = defineNodeCall({
  name: 'install-own',
  request: z.object({ path: z.string(), sha256: z.string() }),
  answer: z.void(),
  run: async ({ path, sha256 }) => {
    if (!isRootControlledPath(path)) throw new OperationalError(`other users than root can change ${dirname(path)}`);
    // Two executables may have the same calls, and differ in their version or in the agent.
    if ((await fingerprintFile(ownFile)).sha256 !== sha256) throw new OperationalError('this is another executable');
    copyFile(ownFile, path, { uid: 0, gid: 0, mode: 0o755, draft: `${path}${draftSuffix}` });
  },
});
