// Reads the state of the primary's tablespace directories on a node. Root opens no file in them.
import { statSync } from 'node:fs';
import { z } from 'zod';
import { isDirectory, listDirectory, realPath } from '../../../lib/host/files/disk.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { listOf, readUserName, textsSchema } from './programs.ts';

/** The state `ours` means that a link in pg_tblspc refers to the directory. */
export const tablespaceSchema = z.object({ directory: z.string(), state: z.string() });

export const tablespacesCall = defineNodeCall({
  name: 'verify-tablespaces',
  request: z.object({ user: z.string(), pgdata: z.string(), directories: textsSchema }),
  answer: listOf(tablespaceSchema),
  run: async ({ user, pgdata, directories }, { exec }) => {
    const linked = listDirectory(`${pgdata}/pg_tblspc`).map((oid) => realPath(`${pgdata}/pg_tblspc/${oid}`));
    const states = [];
    for (const directory of directories) {
      const state = await findFault(exec, directory, user);
      states.push({ directory, state: state ?? (linked.includes(realPath(directory)) ? 'ours' : 'foreign') });
    }
    return states;
  },
});

async function findFault(exec: Exec, directory: string, user: string): Promise<string | undefined> {
  if (!isDirectory(directory)) return 'missing';
  const owner = await readUserName(exec, statSync(directory).uid);
  if (owner !== user) return `owned by ${owner}`;
  return listDirectory(directory).length === 0 ? 'empty' : undefined;
}
