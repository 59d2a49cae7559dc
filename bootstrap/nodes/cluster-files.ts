// Copies a file of the cluster, such as a key, to a new machine, and removes that machine's own CIB.
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import * as z from 'zod';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { isDirectory, makeDirectory, replaceFile } from '../../lib/host/files/disk.ts';
import { findEntry, isPresent, listMatching, removeFile } from '../../lib/host/files/tree.ts';
import { requireUser } from '../../lib/host/identity.ts';
import { defineNodeCall } from '../../lib/host/node-calls/call.ts';
import { runChecked } from '../../lib/host/processes/checked.ts';
import { draftSuffix } from '../../lib/host/files/transfer.ts';
import { savedCibDirectory } from '../../lib/pacemaker/cib/file.ts';

export const readClusterFileCall = defineNodeCall({
  name: 'read-cluster-file',
  request: z.object({ path: z.string() }),
  /** In base64. Empty for a missing file: a cluster that was built by hand may have no authkey files. */
  answer: z.string(),
  run: ({ path }) => (isPresent(path) ? readFileSync(path, 'base64') : ''),
});

export const writeClusterFileCall = defineNodeCall({
  name: 'write-cluster-file',
  /** `owner`: USER:GROUP. Without `content`, the machine gets no such file. */
  request: z.object({ path: z.string(), owner: z.string(), mode: z.string(), content: z.string() }),
  answer: z.void(),
  run: async ({ path, owner, mode, content }, { exec }) => {
    if (content === '') return;
    const [user = '', group = ''] = owner.split(':');
    const [, , gid] = (await runChecked(exec, ['getent', 'group', group])).split(':');
    const rights = { uid: (await requireUser(user, exec)).uid, gid: Number(gid), mode: Number.parseInt(mode, 8) };
    if (!isDirectory(dirname(path))) makeDirectory(dirname(path), { uid: 0, gid: 0, mode: 0o755 });
    replaceFile(path, Buffer.from(content, 'base64'), { ...rights, draft: path + draftSuffix });
  },
});

/**
 * When a node joins, Pacemaker uses the CIB with the higher version. That of the distribution's default cluster must
 * not replace the region's.
 */
export const removeCibCall = defineNodeCall({
  name: 'remove-cib',
  request: z.object({}),
  answer: z.void(),
  run: async (_, { exec }) => {
    await runChecked(exec, ['systemctl', 'stop', 'pacemaker', 'corosync']);
    asServiceUser(await requireUser('hacluster', exec), () => {
      for (const path of listMatching(savedCibDirectory)) if (findEntry(path)?.isFile()) removeFile(path);
    });
  },
});
