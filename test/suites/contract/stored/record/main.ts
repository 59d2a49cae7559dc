// `main.ts COMMIT TREE`: records what the release in the directory TREE stores.
import assert from 'node:assert/strict';
import { mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { storedEnvironment, storedFolder } from '../../../../harness/packages/stored.ts';
import { recordRegions } from './regions.ts';

const [release, path] = process.argv.slice(2);
assert(release !== undefined && path !== undefined, 'usage: main.ts COMMIT TREE');
const tree = realpathSync(path);
const folder = join(storedFolder, release);

/** Writes one line for each entry. */
function save(name: string, entries: object): void {
  const lines = Object.entries(entries).map(([key, value]) => `${JSON.stringify(key)}: ${JSON.stringify(value)}`);
  writeFileSync(join(folder, `${name}.json`), `{\n${lines.join(',\n')}\n}\n`);
}

Object.assign(process.env, storedEnvironment);
mkdirSync(folder, { recursive: true });
save('regions', await recordRegions(tree));
