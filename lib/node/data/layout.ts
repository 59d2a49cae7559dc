// Reads where a database lives (lib/postgres/data/layout.ts), with its configuration files. Runs as the service user.
import { join } from 'node:path';
import * as z from 'zod';
import { readBoundedText } from '../../host/files/bounded-read.ts';
import { exists, listDirectory, readText } from '../../host/files/disk.ts';
import { leadsToFile, resolvePath } from '../../host/files/tree.ts';
import { defineNodeCall } from '../../host/node-calls/call.ts';
import { OperationalError } from '../../host/processes/exec.ts';
import { limits } from '../../limits.ts';
import { readStorage, type Layout } from '../../postgres/data/layout.ts';
import { listConfigFiles, UnreadableSettings } from '../../postgres/settings/config-files.ts';
import { findMainConfig } from '../../postgres/settings/main-config.ts';
import { getUserName } from './places.ts';

export const layoutSchema: z.ZodType<Layout> = z.object({
  data: z.string(),
  wal: z.object({ kind: z.enum(['inside', 'link', 'mount', 'lost']), path: z.string() }),
  tablespaces: z.array(z.object({ oid: z.string(), location: z.string() })),
  mounts: z.array(z.string()),
  configFiles: z.array(z.string()),
});

/** `config`: the path of postgresql.conf, if it is known. Throws `OperationalError`. */
export function readLayout(pgdata: string, config = ''): Layout {
  const data = resolvePath(pgdata);
  if (exists(data) && !exists(`${data}/.`)) throw new OperationalError(`the user ${getUserName()} cannot read ${data}`);
  return { ...readStorage(data), configFiles: listPresentFiles(config || findConfig(data), data) };
}

/** If the data directory has no configuration file, postmaster.opts has the path that the last start has used. */
export function findConfig(data: string): string {
  const inside = join(data, 'postgresql.conf');
  const options = exists(inside) ? '' : (readText(join(data, 'postmaster.opts')) ?? '');
  return findMainConfig(options) ?? inside;
}

function listPresentFiles(config: string, data: string): readonly string[] {
  const counts = (file: string): boolean =>
    file !== join(data, 'postgresql.auto.conf') && exists(file) && leadsToFile(file);
  try {
    return listConfigFiles(config, data, {
      read: (file) => (counts(file) ? readBoundedText(file, limits.nodeTextFile.max) : { missing: true }),
      list: listDirectory,
    }).filter(counts);
  } catch (error) {
    throw error instanceof UnreadableSettings ? new OperationalError(error.message) : error;
  }
}

export const layoutCall = defineNodeCall({
  name: 'layout',
  request: z.object({ data: z.string(), config: z.string().optional() }),
  answer: layoutSchema,
  run: ({ data, config }) => readLayout(data, config),
});
