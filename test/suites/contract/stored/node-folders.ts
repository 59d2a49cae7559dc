// The directories in which cfha keeps a node's records. The recordings have their real paths, so a moved record fails a
// test.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { isEnclosed } from '../../../harness/postgres/rig.ts';

const recordFolders = ['/var/lib/cfha', '/var/lib/cfha-status', '/run/cfpgsql'];

/** Mounts empty file systems on these directories, the jobs' locks and /mnt. Only this suite sees the mounts. */
export function hideNodeFolders(): void {
  assert(isEnclosed());
  for (const folder of [...recordFolders, '/run/cfha-jobs', '/mnt']) {
    mkdirSync(folder, { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'mode=755', 'stored', folder]);
  }
}

export function readNodeFolders(): Readonly<Record<string, string>> {
  const paths = globSync(recordFolders.map((folder) => `${folder}/**`)).filter((path) => statSync(path).isFile());
  return Object.fromEntries(paths.toSorted().map((path) => [path, readFileSync(path, 'utf8')]));
}

export function fillNodeFolders(files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text, { mode: 0o600 });
  }
}
