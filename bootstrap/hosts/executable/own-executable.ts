// Installs the executable that answers the call. The node has that file already, so it need not be sent a second time.
import { dirname } from 'node:path';
import { z } from 'zod';
import { isRootControlledPath } from '../../../lib/host/files/as-owner.ts';
import { copyFile } from '../../../lib/host/files/disk.ts';
import { fingerprintFile, draftSuffix } from '../../../lib/host/files/transfer.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';

/** The kernel lets no process write to a program that runs, so the file that is hashed is the one that is copied. */
const ownFile = '/proc/self/exe';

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
