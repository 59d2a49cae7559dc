import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sourcesOf, type Suite } from './rootfs.ts';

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
