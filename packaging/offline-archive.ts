// Builds one signed archive for hosts without Internet access: the packages, their checksums, and
// docs/start/install.md.
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Release } from './package-contents.ts';
import { repositoryFolder } from './repository.ts';

/** `key`: the ID or address of a secret key of GnuPG. `work`: a folder for the results. */
export type ArchiveOptions = Readonly<{ release: Release; key: string; work: string }>;

/** Builds cfha-VERSION.tar and its detached signature, and returns both paths. */
export function buildOfflineArchive(
  packages: readonly string[],
  { release, key, work }: ArchiveOptions,
): readonly string[] {
  const name = `cfha-${release.version}`;
  const files = [...packages, join(repositoryFolder, 'docs/start/install.md')];
  mkdirSync(join(work, name));
  for (const file of files) copyFileSync(file, join(work, name, basename(file)));
  const checksums = files.map((file) => `${hash('sha256', readFileSync(file))}  ${basename(file)}\n`);
  writeFileSync(join(work, name, 'SHA256SUMS'), checksums.join(''));

  const archive = join(work, `${name}.tar`);
  const signature = join(work, `${name}.tar.sig`);
  const reproducibleOptions = [
    '--sort=name',
    '--owner=root:0',
    '--group=root:0',
    '--mode=u=rwX,go=rX',
    `--mtime=${release.committed.toISOString()}`,
  ];
  execFileSync('tar', ['--create', '--file', archive, '--directory', work, ...reproducibleOptions, name]);
  // The terminal stays connected, because GnuPG may ask for a passphrase.
  execFileSync('gpg', ['--local-user', key, '--output', signature, '--detach-sign', archive], {
    stdio: ['inherit', 'ignore', 'inherit'],
  });
  return [archive, signature];
}
