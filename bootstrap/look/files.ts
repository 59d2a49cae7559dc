// Hashes the files that bootstrap compares with their wanted content.
import { hash } from 'node:crypto';
import { closeSync, statSync } from 'node:fs';
import * as z from 'zod';
import { readHead, readOrUndefined } from '../../lib/host/files/bounded-read.ts';
import { realPath } from '../../lib/host/files/disk.ts';
import { hashOpenFile, openRegularFile } from '../../lib/host/files/open-file.ts';
import { readRights } from '../../lib/node/facts/owners.ts';

export const hashedFileSchema = z.object({ path: z.string(), sha256: z.string(), mode: z.string(), uid: z.number() });
export type HashedFile = z.infer<typeof hashedFileSchema>;

/** The files that cfha writes have only a few kilobytes. */
const maxFileBytes = 1_048_576;

export const isRegularFile = (path: string): boolean => readOrUndefined(() => statSync(path))?.isFile() === true;

/** Leaves out what is no regular file. A file that this user may not read counts as empty. */
export function hashFiles(paths: readonly string[]): HashedFile[] {
  return paths.filter(isRegularFile).flatMap((path) => {
    const rights = readRights(path);
    const sha256 = hash('sha256', readHead(path, maxFileBytes) ?? '');
    return rights === undefined ? [] : { path, sha256, mode: rights.mode, uid: rights.uid };
  });
}

/** The hash of the installed executable. `stamp` changes whenever the file does. */
export const knownHashSchema = z.object({ stamp: z.string(), sha256: z.string() });
export type KnownHash = z.infer<typeof knownHashSchema>;

/** The executable has over 100 MB, so it is hashed again only after a change. Returns undefined if it is missing. */
export async function hashExecutable(path: string, known: KnownHash | undefined): Promise<KnownHash | undefined> {
  if (!isRegularFile(path)) return undefined;
  const { size, ino, ctimeMs } = statSync(path);
  const stamp = [size, ino, ctimeMs].join(':');
  if (known?.stamp === stamp) return known;
  const handle = openRegularFile(realPath(path));
  try {
    return { stamp, sha256: await hashOpenFile(handle) };
  } finally {
    closeSync(handle);
  }
}
