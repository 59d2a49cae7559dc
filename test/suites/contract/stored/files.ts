// Today's code reads from an administrator's files all that the release has read from them.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseRegionFile, replaceContent } from '../../../../region/file/region-file.ts';
import { addMissingKeys } from '../../../../region/file/safe-defaults.ts';
import { parseFeedSpec } from '../../../../feed/file/feed-file.ts';
import { parseSitesFile } from '../../../../sites/bootstrap/sites-file.ts';
import { parsePairSpec } from '../../../../sites/config/pair-file.ts';
import { readBuiltRegions, readStored, storedEnvironment } from '../../../harness/packages/stored.ts';

/** Reads a file as a command does for the region that an earlier release has built from it. */
function readRunningRegion(text: string, folder: string) {
  const file = parseRegionFile(text, folder);
  if ('problems' in file) return file;
  const running = { parameters: { rep_mode: 'async' }, takesBackups: false };
  return replaceContent(file, addMissingKeys(file.parsed.value, running).content);
}

const readers = { region: readRunningRegion, global: parsePairSpec, sites: parseSitesFile, feed: parseFeedSpec };

export type StoredFile = Readonly<{ kind: keyof typeof readers; text: string; spec: unknown }>;

/** Creates the password files that a text names, and returns their directory. Call `hideNodeFolders` first. */
export function providePasswordFiles(text: string): string {
  const folder = '/mnt/admin';
  mkdirSync(folder, { recursive: true });
  for (const name of text.match(/(?<=\bfile: )[\w.]+/g) ?? [])
    writeFileSync(join(folder, name), `${storedEnvironment.PASSWORD}\n`, { mode: 0o600 });
  return folder;
}

export function getSpec(read: unknown): unknown {
  assert(read instanceof Object && 'spec' in read, JSON.stringify(read));
  return read.spec;
}

/** Keys whose default has changed since a release. `cfha apply` gives a running region the new value. */
const changedDefaults = ['max_worker_processes'];

/** Returns what must be read again. An empty mapping means the same as a missing one. */
function selectLastingValues(spec: unknown, text: string): unknown {
  const changed = changedDefaults.filter((key) => !text.includes(key));
  // A role without this key keeps the login that an earlier release has given it.
  const isDefaultLogin = (key: string, value: unknown): boolean =>
    key === 'login' && value === true && !/login"?: *true/.test(text);
  return JSON.parse(JSON.stringify(spec), (key, value: unknown) =>
    changed.includes(key) || isDefaultLogin(key, value) || JSON.stringify(value) === '{}' ? undefined : value,
  );
}

export function openFiles(release: string): void {
  const regions = Object.values(readBuiltRegions(release)).map(({ keys, spec }): StoredFile => ({
    kind: 'region',
    text: JSON.stringify(keys),
    spec,
  }));
  for (const { kind, text, spec } of [
    ...regions,
    ...Object.values(readStored(release, 'files') as Record<string, StoredFile>),
  ])
    assert.partialDeepStrictEqual(
      getSpec(readers[kind](text, providePasswordFiles(text))),
      selectLastingValues(spec, text),
    );
}
