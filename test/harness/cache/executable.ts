// Builds dist/cfha if its sources have changed. Two builds differ in their bytes, and a saved region fits only the
// build that made it.
import { spawnSync } from 'node:child_process';
import { mkdirSync, openSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { heldBuildVariable } from '../../../packaging/build-record.ts';
import type { Sources } from './sources.ts';
import { readStore, writeStore } from './store.ts';
import { git, resultsFolder, root } from '../checkout.ts';
import { say } from '../suite/case.ts';
import { must } from '../testbed/processes.ts';

/** Unlike the time of modification, this also differs in a copy of the checkout, whose launcher has the wrong path. */
const readChangeMs = (): number | undefined => statSync(join(root, 'dist/cfha'), { throwIfNoEntry: false })?.ctimeMs;

/** The lock belongs to the open file, so it outlasts flock(1), and ends with this process. */
function lock(file: number, mode: '--shared' | '--exclusive'): void {
  const flock = (...options: readonly string[]): boolean =>
    spawnSync('flock', [mode, ...options, '0'], { stdio: [file, 'ignore', 'inherit'] }).status === 0;
  if (flock('--nonblock')) return;
  say('waiting for another run, which uses dist/cfha; a second checkout would not have to wait');
  if (!flock()) throw new Error('cannot lock dist/cfha');
}

/** After this, no other run replaces the executable until this process has ended. */
export async function holdExecutable({ files, hashFiles }: Sources): Promise<void> {
  const hash = hashFiles(files.filter((file) => !/^test\/|\.md$/.test(file))) + git('rev-parse', 'HEAD').trim();
  const isStale = (): boolean => (readStore<number>('executable').get(hash) ?? NaN) !== readChangeMs();
  mkdirSync(resultsFolder, { recursive: true });
  const file = openSync(resultsFolder, 'r');
  lock(file, '--shared');
  if (isStale()) lock(file, '--exclusive');
  if (isStale()) {
    await must(process.execPath, [join(root, 'scripts/build.ts')], { cwd: root });
    writeStore('executable', [[hash, readChangeMs()]]);
  }
  lock(file, '--shared');
  process.env[heldBuildVariable] = join(root, 'dist');
}
