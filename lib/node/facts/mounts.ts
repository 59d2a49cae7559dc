// Reads what is mounted now, and what /etc/fstab mounts at a boot.
import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { readText, realPath } from '../../host/files/disk.ts';
import type { Exec } from '../../host/processes/exec.ts';
import { decodeMountText, parseMountTable } from '../../host/storage/mount-table.ts';

/** Follows symbolic links. Does not touch a mount point itself, whose file server may not answer. */
export function isMountPoint(path: string): boolean {
  const points = parseMountTable(readFileSync('/proc/self/mountinfo', 'utf8')).map(({ point }) => point);
  return points.includes(join(realPath(dirname(path)), basename(path))) || points.includes(realPath(path));
}

/** findmnt is not used, because it resolves paths, and so waits for a file server that does not answer. */
export function findFstabSource(point: string, fstab = readText('/etc/fstab') ?? ''): string | undefined {
  return fstab
    .split('\n')
    .map((line) => (line.match(/[^ \t]+/g) ?? []).map(decodeMountText))
    .find(([source = '#', at = '']) => !source.startsWith('#') && at.replace(/\/+$/, '') === point)?.[0];
}

/**
 * `silent`: the file server does not answer. `stale`: it rejects the handle of the directory. `stat -f` always queries
 * the file server, whereas other calls may be answered from the cache. On a hard mount, only a kill ends that query.
 */
export async function findMountFault(exec: Exec, point: string): Promise<'silent' | 'stale' | undefined> {
  const { stderr, failure } = await exec({ argv: ['stat', '-f', '--', point], timeoutMs: 20_000 });
  if (failure === 'timed out') return 'silent';
  return stderr.includes('Stale file handle') ? 'stale' : undefined;
}

/** Returns the directories above a path, without `/`. The nearest comes first. */
export function listParents(path: string): string[] {
  const parent = dirname(path);
  return parent === dirname(parent) ? [] : [parent, ...listParents(parent)];
}
