// The stamp in the folder of a region file: the changes that the folder has seen. A copy of the folder has the stamp,
// and git ignores it.
import { createHmac } from 'node:crypto';
import { lstatSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { isDeepStrictEqual } from 'node:util';
import { makeDirectory, replaceFile } from '../../../lib/host/files/disk.ts';
import { readJsonFile } from '../../../lib/host/files/json-files.ts';
import { formatErrorMessage } from '../../../lib/host/system-error.ts';
import { recordOf } from '../../../lib/record-schema.ts';
import type { NamedSecret } from './secrets.ts';

const stampSchema = z.object({
  /** The ids of the last changes. */
  changes: z.array(z.string()).readonly(),
  /** By key, to tell a secret that the administrator has replaced since. */
  seals: recordOf(z.string()),
});

export type Stamp = Readonly<z.infer<typeof stampSchema>>;

export const locateStamp = (folder: string, region: string): string => join(folder, '.cfha', `${region}.json`);

/** Only the folder has the result, and only the nodes have `salt`. So neither of them allows a guess at the secret. */
export const sealSecret = (salt: string, { key, value }: Pick<NamedSecret, 'key' | 'value'>): string =>
  createHmac('sha256', salt).update(`${key}\0${value}`).digest('base64url');

export function readStamp(path: string): Stamp | undefined {
  return stampSchema.safeParse(readJsonFile(path)).data;
}

/** Returns why the stamp could not be written; undefined after a success. */
export function writeStamp(path: string, stamp: Stamp): string | undefined {
  if (isDeepStrictEqual(readStamp(path), stamp)) return undefined;
  const directory = dirname(path);
  try {
    // A checkout may bring a link with it, and a run with sudo must not lock the folder's owner out.
    const owner = statSync(dirname(directory));
    const found = lstatSync(directory, { throwIfNoEntry: false });
    if (found?.isDirectory() === false) return `${directory} is not a directory`;
    if ((owner.mode & 0o222) === 0) return 'the folder is read-only';
    const as = { uid: owner.uid, gid: owner.gid, mode: owner.mode & 0o664 };
    if (found === undefined) makeDirectory(directory, { ...as, mode: owner.mode & 0o2775 });
    replaceFile(join(directory, '.gitignore'), '*\n', as);
    replaceFile(path, `${JSON.stringify(stamp)}\n`, as);
    return undefined;
  } catch (error) {
    return formatErrorMessage(error);
  }
}
