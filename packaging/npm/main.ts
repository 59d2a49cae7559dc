// Builds the part of the npm package that is not in git: dist/npm with the executable, its SBOM and its notices.
import { copyFileSync, mkdirSync, rmSync } from 'node:fs';
import { machine } from 'node:os';
import { join } from 'node:path';
import { findBuildFolder, type Architecture } from '../build-record.ts';
import { buildExecutableIfStale, writeInventory } from '../executable.ts';
import { readCommit, readLastVersion, readRelease, repositoryFolder } from '../repository.ts';

const architecture = process.arch as Architecture;
const folder = join(repositoryFolder, 'dist/npm');

buildExecutableIfStale(architecture);
rmSync(folder, { recursive: true, force: true });
// The script cfha looks for the executable by the output of `uname -m`.
mkdirSync(join(folder, machine()), { recursive: true });
copyFileSync(join(repositoryFolder, findBuildFolder(architecture), 'cfha'), join(folder, machine(), 'cfha'));
writeInventory(readCommit() === undefined ? { version: readLastVersion() } : readRelease(), architecture, folder);
