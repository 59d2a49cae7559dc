import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  linkSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { createTemporaryDirectory, listPaths, removeDirectoryTree } from '../../../../../lib/host/files/directories.ts';
import { copyFile, rewriteFile, replaceFile } from '../../../../../lib/host/files/disk.ts';
import { asServiceUser } from '../../../../../lib/host/files/as-owner.ts';
import { makeRootPlace, makeServicePlace, serviceUser } from '../../../service-user.ts';
import { asRoot } from '../../../skipping.ts';

const as = { uid: 0, gid: 0, mode: 0o600 };
let place = '';
let roots = '';
let victim = '';

beforeEach(() => {
  [place, roots] = [makeServicePlace(), makeRootPlace()];
  victim = join(roots, 'victim');
  writeFileSync(victim, 'root’s', { mode: 0o600 });
});
afterEach(() => {
  for (const folder of [place, roots]) rmSync(folder, { recursive: true });
});

const asTheUser = <T>(work: () => T): T => asServiceUser(serviceUser, work);
const untouched = (): void => {
  expect(readFileSync(victim, 'utf8')).toBe('root’s');
  expect(lstatSync(victim)).toMatchObject({ uid: process.geteuid?.(), mode: 0o100600 });
};

describe('in another user’s directory, as that user', () => {
  it.each(['symbolic', 'hard'])('replaces a %s link to a file of root’s, and leaves that alone', (kind) => {
    const file = join(place, 'file');
    (kind === 'hard' ? linkSync : symlinkSync)(victim, file);
    asTheUser(() => replaceFile(file, 'text', as));
    expect(readFileSync(file, 'utf8')).toBe('text');
    untouched();
  });

  asRoot.it('copies nothing that the user may not read, neither by a link nor by the same file', () => {
    for (const make of [symlinkSync, linkSync]) {
      const from = join(place, 'from');
      make(victim, from);
      expect(() => asTheUser(() => copyFile(from, join(place, 'to'), as))).toThrow(/EACCES/);
      rmSync(from);
    }
    expect(existsSync(join(place, 'to'))).toBe(false);
  });

  it('lists a missing directory as empty, but not an unreadable one', () => {
    expect(listPaths(join(place, 'base'))).toEqual([]);
    mkdirSync(join(place, 'base'), { mode: 0o300 });
    expect(() => asTheUser(() => listPaths(join(place, 'base')))).toThrow(/EACCES/);
    rmdirSync(join(place, 'base'));
  });

  it('waits for no pipe, and copies no more than is expected', () => {
    const [pipe, large] = [join(place, 'pipe'), join(place, 'large')];
    execFileSync('mkfifo', [pipe]);
    writeFileSync(large, '');
    truncateSync(large, 2 ** 31);
    expect(() => asTheUser(() => copyFile(pipe, join(place, 'to'), as))).toThrow(/not a regular file/);
    expect(() => asTheUser(() => copyFile(large, join(place, 'to'), as))).toThrow(/more than the limit/);
    expect(() => asTheUser(() => rewriteFile(pipe, () => 'x'))).toThrow(/not a regular file/);
    expect(() => asTheUser(() => rewriteFile(large, () => 'x'))).toThrow(/larger than/);
    expect(() => asTheUser(() => rewriteFile(join(place, 'none'), () => 'x'))).toThrow(/ENOENT/);
  });

  asRoot.it('writes no file of root’s that a configuration is a link to', () => {
    symlinkSync(victim, join(place, 'postgresql.conf'));
    expect(() => asTheUser(() => rewriteFile(join(place, 'postgresql.conf'), () => 'x'))).toThrow(/EACCES/);
    untouched();
  });

  it('copies a file with its mode', () => {
    writeFileSync(join(place, 'from'), 'a'.repeat(3_000_000), { mode: 0o644 });
    asTheUser(() => copyFile(join(place, 'from'), join(place, 'to'), { uid: as.uid, gid: as.gid }));
    expect(readFileSync(join(place, 'to'), 'utf8')).toBe('a'.repeat(3_000_000));
    expect(lstatSync(join(place, 'to')).mode & 0o777).toBe(0o644);
  });
});

describe('a directory that goes with all that it holds', () => {
  it('goes without what its links lead to', () => {
    asTheUser(() => mkdirSync(join(place, 'tree/below'), { recursive: true }));
    symlinkSync(roots, join(place, 'tree/link'));
    removeDirectoryTree(join(place, 'tree'), serviceUser);
    expect(existsSync(join(place, 'tree'))).toBe(false);
    untouched();
  });
  it('is only a link', () => {
    symlinkSync(roots, join(place, 'tree'));
    removeDirectoryTree(join(place, 'tree'), serviceUser);
    expect(existsSync(join(place, 'tree'))).toBe(false);
    untouched();
  });
  asRoot.it('goes from a place that is root’s alone', () => {
    const tree = createTemporaryDirectory(join(roots, 'ask-'), { ...serviceUser, mode: 0o700 });
    asTheUser(() => writeFileSync(join(tree, 'services'), ''));
    removeDirectoryTree(tree, serviceUser);
    expect(existsSync(tree)).toBe(false);
  });
  it('is not there', () => expect(() => removeDirectoryTree(join(place, 'none'), serviceUser)).not.toThrow());
});
