import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { chownSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isRoot, makeRootPlace, makeServicePlace, serviceUser } from '../../../service-user.ts';
import { buildDataPaths, swapDataDirectory } from '../../../../../lib/postgres/data/data-directory.ts';
import { asRoot } from '../../../skipping.ts';

let folder = '';
beforeAll(() => void (folder = makeServicePlace()));
afterAll(() => rmSync(folder, { recursive: true }));

/** A data directory with a whole copy beside it. */
function made(name: string): string {
  const data = join(folder, name);
  for (const [path, text] of [
    [data, 'old'],
    [`${data}.cfpgsql-new`, 'new'],
  ] as const) {
    mkdirSync(path);
    if (isRoot) chownSync(path, serviceUser.uid, serviceUser.gid);
    writeFileSync(join(path, text), '');
  }
  return data;
}

describe('a copy', () => {
  it.each(['whole', 'killed'])('replaces data behind a link (%s)', (how) => {
    const data = made(`data-${how}`);
    const link = join(folder, `link-${how}`);
    symlinkSync(`data-${how}`, link);
    expect(buildDataPaths(link)).toEqual({ ...buildDataPaths(data), configured: link });
    // Killed between its two renames: the target of the link is missing, and its path is still used.
    if (how === 'killed') renameSync(data, buildDataPaths(link).old);
    swapDataDirectory(buildDataPaths(link), serviceUser);
    expect([readdirSync(link), readdirSync(buildDataPaths(link).old)]).toEqual([['new'], ['old']]);
  });
  it('has its paths beside a missing directory', () => {
    expect(buildDataPaths(join(folder, 'none')).data).toBe(join(folder, 'none'));
  });
});

asRoot.it('a link that the user can turn leads root to no directory of root’s', () => {
  const roots = makeRootPlace();
  mkdirSync(join(roots, 'etc'));
  symlinkSync(join(roots, 'etc'), join(folder, 'turned'));
  for (const name of ['etc.cfpgsql-new', 'etc.cfpgsql-copying']) mkdirSync(join(roots, name));
  expect(() => swapDataDirectory(buildDataPaths(join(folder, 'turned')), serviceUser)).toThrow(/EACCES/);
  expect(readdirSync(roots).sort()).toEqual(['etc', 'etc.cfpgsql-copying', 'etc.cfpgsql-new']);
  rmSync(roots, { recursive: true });
});
