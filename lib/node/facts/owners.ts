// Finds the owner and the mode of a file, as stat(1) names them.
import { lstatSync } from 'node:fs';
import { readOrUndefined } from '../../host/files/bounded-read.ts';
import { readText } from '../../host/files/disk.ts';
import type { Exec } from '../../host/processes/exec.ts';
import { askProgram } from '../../host/processes/ask.ts';

/** `mode`: four octal digits. */
export type Rights = Readonly<{ uid: number; gid: number; mode: string }>;

/** Describes a symbolic link itself. Returns undefined if the path cannot be reached. */
export function readRights(path: string): Rights | undefined {
  const found = readOrUndefined(() => lstatSync(path));
  return found && { uid: found.uid, gid: found.gid, mode: (found.mode & 0o7777).toString(8).padStart(4, '0') };
}

/** Only an id that the local file lacks costs a process. */
export async function findNameOfId(exec: Exec, database: 'passwd' | 'group', id: number): Promise<string> {
  const find = (text = ''): string | undefined => new RegExp(`^([^:\\n]+):[^:\\n]*:${id}:`, 'm').exec(text)?.[1];
  const local = find(readText(`/etc/${database}`));
  return local ?? find(await askProgram(exec, ['getent', database, String(id)], 20)) ?? 'UNKNOWN';
}
