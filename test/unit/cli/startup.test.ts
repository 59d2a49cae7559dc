import { describe, expect, it } from '@jest/globals';
import { build, type Metafile } from 'esbuild';
import { root } from '../../harness/checkout.ts';

/** The files that a start loads: the static imports of a file, and theirs, without dynamic imports. */
function loadedBy(entry: string, { inputs }: Metafile): ReadonlySet<string> {
  const seen = new Set<string>();
  const visit = (path: string): void => {
    if (seen.has(path)) return;
    seen.add(path);
    inputs[path]?.imports
      .filter(({ kind, external }) => kind !== 'dynamic-import' && external !== true)
      .forEach((found) => visit(found.path));
  };
  visit(entry);
  return seen;
}

async function metafile(): Promise<Metafile> {
  const options = {
    bundle: true,
    platform: 'node',
    format: 'cjs',
    metafile: true,
    write: false,
    logLevel: 'silent',
  } as const;
  const { metafile: found } = await build({
    ...options,
    absWorkingDir: root,
    entryPoints: ['cli/entry.ts'],
    external: ['pg-native', 'pg-cloudflare'],
  });
  return found;
}

describe('what a start loads', () => {
  it('as the agent: our own files and the XML parser; every other package when it is needed', async () => {
    const packages = [...loadedBy('agent/main.ts', await metafile())].filter((path) =>
      /^node_modules\/(?!xml2js\/|sax\/)/.test(path),
    );
    expect(packages).toEqual([]);
  });

  it('into the snapshot: nothing that only cfha needs', async () => {
    const { inputs } = await metafile();
    const all = Object.keys(inputs).filter((path) =>
      /^(cli|bootstrap|region)\/|node_modules\/(?!pg|postgres-|xtend|split2|xml2js|sax)/.test(path),
    );
    expect(all).toEqual(['cli/bundles.ts', 'cli/entry.ts']);
  });
});
