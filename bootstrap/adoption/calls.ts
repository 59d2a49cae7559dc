// What `cfha adopt` does on a node beyond the region's usual files.
import { userInfo } from 'node:os';
import * as z from 'zod';
import { readBoundedText } from '../../lib/host/files/bounded-read.ts';
import { replaceFile } from '../../lib/host/files/disk.ts';
import { resolvePath } from '../../lib/host/files/tree.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import { defineNodeCall } from '../../lib/host/node-calls/call.ts';
import { describeFailedRun, runChecked, succeeds } from '../../lib/host/processes/checked.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { limits } from '../../lib/limits.ts';
import { saveCibArgv } from '../../lib/pacemaker/pcs.ts';
import { adoptionFiles, adoptionFolder } from '../../region/inventory/paths.ts';

/** Makes a line, which has its newline, the first of ~/.pgpass: the first that matches counts. Runs as that user. */
export const prependPasswordCall = defineNodeCall({
  name: 'prepend-password',
  request: z.object({ line: z.string() }),
  answer: z.void(),
  run: ({ line }) => prependLine(resolvePath(`${userInfo().homedir}/.pgpass`), line),
});

function prependLine(file: string, line: string): void {
  const found = readBoundedText(file, limits.nodeTextFile.max);
  if ('problem' in found) throw new OperationalError(`${file} ${found.problem}`);
  const text = 'text' in found ? found.text : '';
  if (!`${text}\n`.startsWith(line)) replaceFile(file, line + text, { ...getOwnIdentity(), mode: 0o600 });
}

/** Tests whether an adoption can be reverted: creates the reverse patch, and applies it to a copy of the present CIB. */
export const checkReleaseCall = defineNodeCall({
  name: 'check-release',
  request: z.object({}),
  answer: z.void(),
  run: async (_, { exec }) => {
    const { adopted, former } = adoptionFiles;
    const present = `${adoptionFolder}/present.xml`;
    const patch = `${adoptionFolder}/release.patch`;
    await runChecked(exec, saveCibArgv(present));
    const reverse = await exec({ argv: ['crm_diff', '--original', adopted, '--new', former, '--no-version'] });
    // crm_diff exits with 1 for a difference.
    if (reverse.code !== 0 && reverse.code !== 1) throw new OperationalError(describeFailedRun(['crm_diff'], reverse));
    replaceFile(patch, reverse.stdout, { uid: 0, gid: 0, mode: 0o600 });
    if (!(await succeeds(exec, ['crm_diff', '--original', present, '--patch', patch])))
      throw new OperationalError(
        `Pacemaker's configuration has changed too much since cfha adopt. Compare it with ${former}, and change it with pcs`,
      );
  },
});
