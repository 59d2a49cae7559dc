// Gives a follower's copy the configuration files that the old server has now. Replication does not carry them.
import * as z from 'zod';
import { dirname } from 'node:path';
import { makePrivateDirectory } from '../../../lib/host/files/tree.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { mainConfigSql } from '../../../lib/postgres/settings/main-config.ts';
import { openRemoteFiles } from '../access/server-files.ts';
import { selectRows } from '../copy/clients.ts';
import { writePrivateFile } from '../copy/programs.ts';
import { remarksSchema } from '../copy/remarks.ts';
import { serverCopySchema, toClients } from '../copy/server-copy.ts';
import { saveServerSettings } from '../physical/clone.ts';
import { barFiles, isBarInclude } from '../shutdown/bar.ts';

// A file of the data directory that sets nothing is the same in the copy.
const filesSql = `SELECT substr(file, length(data) + 2) AS name FROM (SELECT current_setting('data_directory') AS data) place,
  LATERAL (SELECT sourcefile FROM pg_file_settings UNION SELECT ${mainConfigSql} UNION SELECT data || '/postgresql.auto.conf') files (file)
WHERE starts_with(file, data || '/') AND (pg_stat_file(file, true)).size IS NOT NULL`;

const fileSchema = z.object({ name: z.string().refine((name) => !name.split('/').includes('..')) });

/** The service user's call. It restores the state after the base backup, from which the settings are carried again. */
export const refreshSettingsCall = defineNodeCall({
  name: 'refresh-settings',
  request: serverCopySchema,
  answer: remarksSchema,
  run: async (request) => {
    const { source } = toClients(request);
    const { data } = request.server;
    const names = (await selectRows(source, 'postgres', fileSchema, filesSql)).map(({ name }) => name);
    const fresh = new Map<string, readonly string[]>([
      ['postgresql.conf', []],
      ['postgresql.auto.conf', []],
    ]);
    for (const name of names.filter((one) => !barFiles.some((bar) => bar === one)))
      fresh.set(name, (await openRemoteFiles(source).read(name)).replace(/\n$/, '').split('\n'));
    await saveServerSettings(source, data, true);
    for (const [name, lines] of fresh) {
      makePrivateDirectory(dirname(`${data}/${name}`));
      writePrivateFile(
        `${data}/${name}`,
        lines.filter((line) => !isBarInclude(line)),
      );
    }
    return [];
  },
});
