// Lets a release's executable archive the WAL of a real server and take a backup. Adds the result to the tar file of
// all releases.
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { archivesFile, nodeFolder, prepareNode } from '../archive.ts';

export async function recordArchive(release: string, tree: string): Promise<void> {
  copyFileSync(join(tree, 'dist/cfha'), '/mnt/cfha');
  const script = [join(import.meta.dirname, 'archive.sh'), await prepareNode()];
  execFileSync('unshare', ['--uts', 'sh', ...script], { stdio: 'inherit' });
  rmSync(join(nodeFolder, 'jobs.json'));

  const cwd = '/mnt/all';
  mkdirSync(cwd);
  if (existsSync(archivesFile)) execFileSync('tar', ['-xf', archivesFile], { cwd });
  rmSync(join(cwd, release), { recursive: true, force: true });
  renameSync(nodeFolder, join(cwd, release));
  // The backups are nearly equal, so with a large dictionary each further one takes little room.
  execFileSync(
    'tar',
    ['--sort=name', '-I', 'xz --lzma2=preset=6,dict=64MiB', '-cf', archivesFile, ...readdirSync(cwd)],
    { cwd },
  );
}
