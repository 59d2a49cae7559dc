// Accesses the file with the record of a procedure, or of a removal, on a node.
import { dirname } from 'node:path';
import * as z from 'zod';
import { isDirectory, makeDirectory, replaceFile } from '../../host/files/disk.ts';
import { getOwnIdentity } from '../../host/identity.ts';
import { defineNodeCall } from '../../host/node-calls/call.ts';
import type { Argv } from '../../host/processes/exec.ts';

/** Prints nothing for a missing file. This is no node call, because every bootstrap asks so before its first survey. */
export const readRecordArgv = (file: string): Argv => ['sh', '-euc', '[ ! -e "$1" ] || cat "$1"', 'record', file];

export const writeRecordCall = defineNodeCall({
  name: 'write-record',
  request: z.object({ file: z.string(), text: z.string() }),
  answer: z.void(),
  run: ({ file, text }) => {
    if (!isDirectory(dirname(file))) makeDirectory(dirname(file), { ...getOwnIdentity(), mode: 0o755 });
    replaceFile(file, `${text}\n`, { ...getOwnIdentity(), mode: 0o644, draft: `${file}.new` });
  },
});
