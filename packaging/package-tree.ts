// Collects the files of a package in a directory tree: files of the repository, build results and generated files.
import { execFileSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { findBuildFolder, type Architecture } from './build-record.ts';
import { formatDebianChangelog } from './deb.ts';
import { writeInventory } from './executable.ts';
import { combineLicences, formatCopyrightFile } from './notices.ts';
import {
  generatedFileNames,
  listPackagedFiles,
  type PackagedFile,
  type PackageKind,
  type Release,
} from './package-contents.ts';
import { repositoryFolder } from './repository.ts';

/** The inputs of the .deb and the .rpm for one architecture. */
export type PackageSources = Readonly<{
  release: Release;
  architecture: Architecture;
  /** The SPDX expression of all contents. */
  licence: string;
  files: Readonly<Record<PackageKind, readonly PackagedFile[]>>;
}>;

/**
 * Generates the licence notices, the SBOM, the Debian changelog and the files for /usr/share in the folder `work`.
 * Returns the sources of both packages.
 */
export function prepareSources(release: Release, architecture: Architecture, work: string): PackageSources {
  const { version, committed } = release;
  const components = writeInventory(release, architecture, work);
  const contents = {
    [generatedFileNames.copyright]: formatCopyrightFile(components, committed.getUTCFullYear()),
    [generatedFileNames.changelog]: gzipSync(formatDebianChangelog(release), { level: 9 }),
  };
  for (const [name, content] of Object.entries(contents)) writeFileSync(join(work, name), content);
  const share = join(work, 'share');
  const edition = [version, committed.toISOString().slice(0, 10)];
  execFileSync(process.execPath, [join(repositoryFolder, 'scripts/share/main.ts'), share, ...edition], {
    stdio: 'inherit',
  });
  const folders = { build: findBuildFolder(architecture), generated: work, share, listFiles };
  return {
    release,
    architecture,
    licence: combineLicences(components),
    files: { deb: listPackagedFiles('deb', folders), rpm: listPackagedFiles('rpm', folders) },
  };
}

/**
 * Returns the files below a folder, relative to it. Skips the `__pycache__` folders that a run of the Ansible role
 * creates.
 */
function listFiles(folder: string): readonly string[] {
  const root = resolve(repositoryFolder, folder);
  return readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile() && !one.parentPath.endsWith('__pycache__'))
    .map((one) => relative(root, join(one.parentPath, one.name)))
    .sort();
}

/** Copies the files to their paths below `tree`. */
export function copyIntoTree(tree: string, files: readonly PackagedFile[]): void {
  for (const { path, from, mode } of files) {
    const to = join(tree, path);
    mkdirSync(dirname(to), { recursive: true });
    copyFileSync(resolve(repositoryFolder, from), to);
    chmodSync(to, mode);
  }
}
