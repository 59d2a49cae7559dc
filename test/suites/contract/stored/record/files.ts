// Lets a release read the example files of its own manual.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { getSpec, providePasswordFiles, type StoredFile } from '../files.ts';
import { call } from './release-code.ts';

const examples = [
  { kind: 'global', page: 'sites-by-hand', reader: 'sites/config/pair-file.ts#parsePairSpec' },
  { kind: 'sites', page: 'sites', reader: 'sites/bootstrap/sites-file.ts#parseSitesFile' },
  { kind: 'feed', page: 'feed', reader: 'feed/file/feed-file.ts#parseFeedSpec' },
] as const;

export async function recordFiles(tree: string): Promise<Readonly<Record<string, StoredFile>>> {
  const files: Record<string, StoredFile> = {};
  for (const { kind, page, reader } of examples) {
    const text = /^```yaml\n([^]*?)^```/m.exec(readFileSync(join(tree, `docs/sites/${page}.md`), 'utf8'))?.[1];
    assert(text !== undefined, `${page}.md has no example`);
    const read = await call(tree, reader, text, providePasswordFiles(text));
    files[kind] = { kind, text, spec: getSpec(read) };
  }
  return files;
}
