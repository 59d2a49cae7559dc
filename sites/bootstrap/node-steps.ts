// Gives a site the directory of its archive, its first data, and its connection to the other site.
import { dirname } from 'node:path';
import * as z from 'zod';
import { serviceUser } from '../../bootstrap/server/data-directory.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { exists, readSavedText } from '../../lib/host/files/disk.ts';
import { isPresent } from '../../lib/host/files/tree.ts';
import { requireUser } from '../../lib/host/identity.ts';
import { defineNodeCall } from '../../lib/host/node-calls/call.ts';
import { runChecked } from '../../lib/host/processes/checked.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { makeMissingDirectory } from '../../lib/node/data/new-directory.ts';
import { executablePath } from '../../region/inventory/paths.ts';
import { writeStandbySettings } from '../commands/standby-files.ts';
import { parsePairSpec } from '../config/pair-file.ts';
import { configFile } from '../config/site-name.ts';
import { findOwnSite, findServiceUser } from '../config/site.ts';

/**
 * Refuses if the file `mark` shows that the site has had an archive before. In that case a mount is probably missing,
 * and the next mount would hide any WAL in a new local directory.
 */
export const archiveFolderCall = defineNodeCall({
  name: 'site-archive-folder',
  request: z.object({ directory: z.string(), mark: z.string() }),
  answer: z.void(),
  run: async ({ directory, mark }, { exec }) => {
    if (exists(mark))
      throw new OperationalError(`this site has had an archive in ${directory}: mount it, or remove ${mark}`);
    makeMissingDirectory(directory, await requireUser(serviceUser, exec), 0o700);
  },
});

/**
 * `cfha rejoin` takes a base backup if the site has no data. The same command would rewind existing data, so this
 * call first checks again that there are none.
 */
export const cloneSiteCall = defineNodeCall({
  name: 'clone-site',
  request: z.object({ data: z.string() }),
  answer: z.void(),
  run: async ({ data }, { exec }) => {
    const user = await requireUser(serviceUser, exec);
    makeMissingDirectory(dirname(data), user, 0o755);
    if (asServiceUser(user, () => isPresent(`${data}/PG_VERSION`))) throw new OperationalError(`${data} has data now`);
    await runChecked(exec, [executablePath, 'sites', 'rejoin', '--yes']);
  },
});

/** Writes the connection to the other site again, from the installed global.yaml. */
export const followSiteCall = defineNodeCall({
  name: 'follow-site',
  request: z.object({}),
  answer: z.void(),
  run: async (_, { exec }) => {
    const read = parsePairSpec(readSavedText(configFile) ?? '');
    const site = 'spec' in read ? findOwnSite(read.spec) : undefined;
    if (!('spec' in read) || site === undefined)
      throw new OperationalError(`${configFile} does not describe this site`);
    const { spec } = read;
    writeStandbySettings({ spec, site, user: await findServiceUser(spec, exec) }, spec.postgres.data);
  },
});
