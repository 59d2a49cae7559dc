// Restores a WAL segment into a temporary directory, as a standby would. The call runs as the service user.
import { z } from 'zod';
import { readFileSize } from '../../../lib/host/files/bounded-read.ts';
import { withScratchDirectory } from '../../../lib/host/files/directories.ts';
import { findLastLine } from '../../../lib/host/hosts.ts';
import { findUser } from '../../../lib/host/identity.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { expandRestoreCommand } from '../../../lib/postgres/wal/restore-command.ts';
import { connectionTestSchema, reportTest } from './programs.ts';

/** The command may have a secret, so the shell gets it as its input. */
const runInputArgv = ['timeout', '-k', '5', '60', 'sh', '-c', 'eval "$(cat)" 2>&1', 'restoring'] as const;

export const restoreTestCall = defineNodeCall({
  name: 'verify-restore',
  request: z.object({ user: z.string(), command: z.string(), wal: z.string() }),
  answer: connectionTestSchema,
  run: ({ user, command, wal }, { exec }) =>
    withScratchDirectory('cfha-restore.', async (cwd) => {
      const env = { HOME: (await findUser(user, exec))?.home ?? '/', USER: user, LOGNAME: user };
      const input = expandRestoreCommand(command, wal, 'restored');
      const { stdout, stderr } = await exec({ argv: runInputArgv, input, env, cwd });
      if ((readFileSize(`${cwd}/restored`) ?? 0) > 0) return reportTest(wal, undefined);
      return reportTest(wal, `restore_command did not restore ${wal}: ${findLastLine(stdout + stderr) ?? ''}`);
    }),
});
