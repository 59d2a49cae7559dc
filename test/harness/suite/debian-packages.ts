// The Debian packages that a suite needs on this machine.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sourcesOf, type Suite } from '../testbed/disks/rootfs.ts';

const setup = join(import.meta.dirname, '../../../scripts/setup');

/**
 * Installs each package whose file is missing. `packages` has the name of a package, and one of its files. Throws if
 * apt fails.
 */
export function installPackages(packages: Readonly<Record<string, string>>): void {
  const missing = Object.entries(packages).flatMap(([name, file]) => (existsSync(file) ? [] : [`${name} ${file}`]));
  if (missing.length > 0) execFileSync(setup, missing, { stdio: ['ignore', 'ignore', 'inherit'] });
}

/** Options with which apt knows another suite's packages, and this machine's apt stays as it is. */
export function aptOf(suite: Suite, folder: string): readonly string[] {
  const [sources, lists, cache] = [join(folder, 'suite.sources'), join(folder, 'lists'), join(folder, 'cache')];
  for (const place of [lists, cache]) mkdirSync(place);
  writeFileSync(sources, sourcesOf(suite, ['']));
  const settings = { 'Etc::sourcelist': sources, 'Etc::sourceparts': '-', 'State::lists': lists, Cache: cache };
  const options = Object.entries(settings).flatMap(([name, value]) => ['-o', `Dir::${name}=${value}`]);
  execFileSync('apt-get', ['-qq', ...options, 'update']);
  return options;
}
