// `main.ts COMMIT TREE`: records what the newest release, in the directory TREE, stores. The tree must be built. Needs
// root.
import assert from 'node:assert/strict';
import { mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { storedEnvironment, storedFolder } from '../../../../harness/packages/stored.ts';
import { isEnclosed, runEnclosed } from '../../../../harness/postgres/rig.ts';
import { hideNodeFolders, readNodeFolders } from '../node-folders.ts';
import { recordArchive } from './archive.ts';
import { recordFiles } from './files.ts';
import * as records from './records.ts';
import { recordRegions } from './regions.ts';

/** Writes one line for each entry. */
function save(release: string, name: string, entries: object): void {
  const lines = Object.entries(entries).map(([key, value]) => `${JSON.stringify(key)}: ${JSON.stringify(value)}`);
  mkdirSync(join(storedFolder, release), { recursive: true });
  writeFileSync(join(storedFolder, release, `${name}.json`), `{\n${lines.join(',\n')}\n}\n`);
}

async function recordLaterValues(tree: string, spec: unknown): Promise<object> {
  const procedures = await records.writeProcedures(tree, spec);
  return { ...(await records.formatJobValues(tree)), procedures, history: await records.writeHistory(tree) };
}

async function record(release: string, tree: string): Promise<void> {
  hideNodeFolders();
  const regions = await recordRegions(tree);
  save(release, 'regions', regions);
  save(release, 'files', await recordFiles(tree));
  await records.writeRecords(tree);
  const later = await recordLaterValues(tree, regions['provisioned']?.spec);
  save(release, 'values', { ...(await records.formatAgentValues(tree)), ...later });
  save(release, 'records', readNodeFolders());
  await recordArchive(release, tree);
}

const [commit, path] = process.argv.slice(2);
assert(commit !== undefined && path !== undefined, 'usage: main.ts COMMIT TREE');
if (isEnclosed()) await record(commit, realpathSync(path));
else process.exitCode = runEnclosed(storedEnvironment);
