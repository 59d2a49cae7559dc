// What the goals of a repository do with a node's files, beyond writing them.
import * as z from 'zod';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import { copyFile, readText } from '../../../lib/host/files/disk.ts';
import { leadsToFile, listMatching } from '../../../lib/host/files/tree.ts';
import { getOwnIdentity } from '../../../lib/host/identity.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { runChecked } from '../../../lib/host/processes/checked.ts';

/** Copies pgBackRest's configuration, unless it has the line with the new key. */
export const keepFormerKeyCall = defineNodeCall({
  name: 'keep-former-key',
  request: z.object({ file: z.string(), line: z.string() }),
  answer: z.void(),
  run: ({ file, line }) => {
    if (`\n${readText(file) ?? ''}\n`.includes(`\n${line}`)) return;
    const stamp = new Date(timeOfDayMs()).toISOString().replaceAll(/[-:]|\.\d+/g, '');
    copyFile(file, `${file}.until-${stamp}`, { ...getOwnIdentity(), mode: 0o600 });
  },
});

/**
 * PostgreSQL archives a history file once, perhaps into a former archive. A restore on bare servers needs it. Runs as
 * the service user.
 */
export const archiveHistoriesCall = defineNodeCall({
  name: 'archive-histories',
  request: z.object({ data: z.string(), push: z.tuple([z.string()], z.string()).readonly() }),
  answer: z.void(),
  run: async ({ data, push }, { exec }) => {
    for (const file of listMatching(`${data}/pg_wal`, /\.history$/).filter(leadsToFile))
      await runChecked(exec, [...push, file]);
  },
});
