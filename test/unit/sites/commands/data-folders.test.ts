import { spawnSync } from 'node:child_process';
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { chmodSync, linkSync, lstatSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { maintainArchive } from '../../../../sites/archive/upkeep.ts';
import { asRoot } from '../../skipping.ts';
import { aPrimary } from '../archive/pretend-archives.ts';
import { readLivePidFile } from '../../../../sites/site/local-server.ts';
import { readPassfilePrivacy } from '../../../../sites/config/passfile.ts';
import { removeDirectoryTree } from '../../../../lib/host/files/directories.ts';
import { buildDataPaths } from '../../../../lib/postgres/data/data-directory.ts';
import { markCopyComplete } from '../../../../lib/node/data/replace-data.ts';
import { createUserDirectory } from '../../../../sites/commands/data-folders.ts';
import { pairSchema } from '../../../../sites/config/schema.ts';
import { removeStandbyFiles, writeStandbyFiles } from '../../../../sites/commands/standby-files.ts';
import { aGlobalFile } from '../pretend-sites.ts';

const user = { name: 'nobody', uid: 65534, gid: 65534, home: '/nonexistent' };
let base = '';
let theirs = '';
let victim = '';

beforeEach(() => {
  base = mkdtempSync('/run/service-folders-');
  chmodSync(base, 0o755);
  theirs = join(base, 'theirs');
  mkdirSync(theirs);
  chownSync(theirs, user.uid, user.gid);
  victim = join(base, 'victim');
  mkdirSync(victim, { mode: 0o755 });
  writeFileSync(join(victim, 'file'), 'untouched', { mode: 0o600 });
});
afterEach(() => {
  const { uid, mode } = statSync(victim);
  expect({ uid, mode: mode & 0o7777 }).toEqual({ uid: 0, mode: 0o755 });
  expect(statSync(join(victim, 'file'))).toMatchObject({ uid: 0 });
  expect(readFileSync(join(victim, 'file'), 'utf8')).toBe('untouched');
  rmSync(base, { recursive: true, force: true });
});

const siteOf = (data: string, more: object = {}) => ({
  site: 'first' as const,
  user,
  spec: pairSchema.parse({ ...aGlobalFile, postgres: { ...aGlobalFile.postgres, data }, ...more }),
});

/** Each makes something else of the name. */
const shapes: readonly [string, (path: string) => void][] = [
  ['a link to a directory of root’s', (path) => symlinkSync(victim, path)],
  ['a link to a file of root’s', (path) => symlinkSync(join(victim, 'file'), path)],
  ['a second name of a file of root’s', (path) => linkSync(join(victim, 'file'), path)],
  ['a pipe', (path) => void spawnSync('mkfifo', ['-m', '0666', path])],
  ['a link to nothing', (path) => symlinkSync('/nowhere', path)],
  [
    'a directory with a link in it',
    (path) => {
      mkdirSync(path);
      symlinkSync(victim, join(path, 'in'));
      chownSync(path, user.uid, user.gid);
    },
  ],
];

asRoot.describe('beside data whose user has put there', () => {
  describe.each(shapes)('%s', (_, shape) => {
    it('a folder is made, renamed and removed, and nothing else is touched', () => {
      const [folder, other] = [join(theirs, 'folder'), join(theirs, 'other')];
      shape(folder);
      createUserDirectory(folder, user);
      expect(statSync(folder)).toMatchObject({ uid: user.uid });
      shape(other);
      removeDirectoryTree(other, user);
      markCopyComplete({
        paths: { ...buildDataPaths(join(theirs, 'data')), unfinished: folder, complete: other },
        user,
      });
      expect(existsSync(folder)).toBe(false);
    });

    it('the settings of a standby are edited with that user’s rights, or refused', () => {
      shape(join(theirs, 'postgresql.auto.conf'));
      try {
        writeStandbyFiles(siteOf(theirs), theirs);
      } catch (error) {
        expect(String(error)).toMatch(/EACCES|auto\.conf is not a regular file/);
      }
    });

    it('the files of a standby are written and removed with that user’s rights', () => {
      shape(join(theirs, 'standby.signal'));
      shape(join(theirs, 'standby.signal.cfpgsql-new'));
      try {
        writeStandbyFiles(siteOf(theirs), theirs);
      } catch (error) {
        expect((error as NodeJS.ErrnoException).code).toMatch(/^(EISDIR|ERR_FS_EISDIR)$/);
      }
      try {
        removeStandbyFiles({ user }, theirs);
      } catch (error) {
        expect((error as NodeJS.ErrnoException).code).toMatch(/^(EISDIR|ERR_FS_EISDIR)$/);
      }
    });

    it('the pid file and the password file are read without waiting', () => {
      shape(join(theirs, 'postmaster.pid'));
      shape(join(theirs, '.pgpass'));
      expect(readLivePidFile(siteOf(theirs))).toBeUndefined();
      expect(['missing', 'open to others']).toContain(readPassfilePrivacy(join(theirs, '.pgpass'), user));
    });

    it('the archive is maintained with that user’s rights', () => {
      const old = join(theirs, '000000010000000000000001');
      shape(old);
      const data = join(theirs, 'data');
      for (const folder of ['global', 'pg_wal']) mkdirSync(join(data, folder), { recursive: true });
      writeFileSync(join(data, 'global/pg_control'), Buffer.from([7, 0, 0, 0, 0, 0, 0, 0]));
      const archive = { write: theirs, read: theirs, days: 1 };
      errorOf(() =>
        maintainArchive({ site: 'first', user, log: () => undefined, archive, data, isWritable: true }, aPrimary),
      );
      expect(statSync(join(theirs, 'cfha-archive.json')).uid).toBe(user.uid);
      expect(lstatSync(old, { throwIfNoEntry: false })).toBeDefined();
    });
  });

  it('a parent that is a link of theirs leads with that user’s rights', () => {
    const parent = join(theirs, 'parent');
    symlinkSync(victim, parent);
    const refused = expect.objectContaining({ code: 'EACCES' });
    expect(errorOf(() => createUserDirectory(join(parent, 'folder'), user))).toEqual(refused);
    expect(errorOf(() => removeDirectoryTree(join(parent, 'file'), user))).toEqual(refused);
    const paths = {
      ...buildDataPaths(join(parent, 'data')),
      unfinished: join(parent, 'file'),
      whole: join(parent, 'other'),
    };
    expect(errorOf(() => markCopyComplete({ paths, user }))).toEqual(refused);
  });
});

function errorOf(work: () => void): unknown {
  try {
    work();
  } catch (error) {
    return error;
  }
  return undefined;
}
