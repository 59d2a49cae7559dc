// Creates the ssh key of this site, and accepts that of the other site.
import { userInfo } from 'node:os';
import { dirname } from 'node:path';
import * as z from 'zod';
import { exists, isDirectory, makeDirectory, replaceFile } from '../../lib/host/files/disk.ts';
import { createMark, makePrivateDirectory } from '../../lib/host/files/tree.ts';
import { defineNodeCall } from '../../lib/host/node-calls/call.ts';
import { runChecked } from '../../lib/host/processes/checked.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { editSystemFile } from '../../lib/host/system-files/foreign-file.ts';
import { siteKeyComment, siteKeyPath } from './paths.ts';

export const isOwnKeyLine = (line: string): boolean => new RegExp(`\\s${siteKeyComment}\\s*$`).test(line);

/** OpenSSH refuses Ed25519 in FIPS mode. A key of that type from an earlier version stays in use. */
export const createSiteKeyCall = defineNodeCall({
  name: 'create-site-key',
  request: z.object({}),
  answer: z.void(),
  run: async (_, { exec }) => {
    const root = { uid: 0, gid: 0 };
    if (!isDirectory(dirname(siteKeyPath))) makeDirectory(dirname(siteKeyPath), { ...root, mode: 0o755 });
    if (!exists(siteKeyPath))
      await runChecked(exec, ['ssh-keygen', '-q', '-t', 'ecdsa', '-b', '384', '-N', '', '-f', siteKeyPath]);
    const key = await runChecked(exec, ['ssh-keygen', '-y', '-f', siteKeyPath]);
    replaceFile(`${siteKeyPath}.pub`, key, { ...root, mode: 0o644 });
  },
});

/**
 * Runs as the user who logs in. The other lines of authorized_keys stay. cfha's line comes first, because sshd takes
 * the first line that fits. The word `restricted` makes the bootstrap of a version without the forced command replace
 * the line.
 */
export const authorizeSiteKeyCall = defineNodeCall({
  name: 'authorize-site-key',
  request: z.object({ options: z.string(), publicKey: z.string() }),
  answer: z.void(),
  run: ({ options, publicKey }) => {
    const [key] = /^(ecdsa-sha2-nistp384|ssh-ed25519) [A-Za-z0-9+/=]+(?=\s|$)/.exec(publicKey) ?? [];
    if (key === undefined) throw new OperationalError('the other site has sent no valid key');
    const file = `${userInfo().homedir}/.ssh/authorized_keys`;
    makePrivateDirectory(dirname(file));
    if (!exists(file)) createMark(file);
    editSystemFile(file, (text) =>
      [
        `${options} ${key} restricted ${siteKeyComment}\n`,
        ...text.split(/(?<=\n)/).filter((line) => !isOwnKeyLine(line)),
      ].join(''),
    );
  },
});
