import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import {
  asPathOwner,
  asServiceUser,
  expectRootControlledPath,
  isRootControlledPath,
} from '../../../../../lib/host/files/as-owner.ts';
import { isRoot } from '../../../service-user.ts';
import { asRoot } from '../../../skipping.ts';

const otherUser = { name: 'nobody', uid: 65534, gid: 65534, home: '/nonexistent' };
// /run and not /tmp: what is tried is a chain of directories that root alone can write.
let folder = '';

beforeEach(() => {
  folder = mkdtempSync(isRoot ? '/run/service-files-' : '/tmp/service-files-');
  chmodSync(folder, 0o755);
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

describe('who can change what a path leads to', () => {
  test('a system directory is root’s alone, whatever does not exist below it', () => {
    expect(isRootControlledPath('/etc/passwd')).toBe(true);
    expect(isRootControlledPath('/etc/none/at/all')).toBe(true);
    expect(isRootControlledPath('/usr/bin/env')).toBe(true);
  });

  test('a directory for all is not, and nothing below it', () => {
    expect(isRootControlledPath('/tmp/file')).toBe(false);
    expect(isRootControlledPath('/tmp/folder/file')).toBe(false);
  });

  asRoot.it('a directory of another user, of a group, or behind a link of another user is not', () => {
    mkdirSync(join(folder, 'theirs'));
    mkdirSync(join(folder, 'ours'));
    mkdirSync(join(folder, 'group'), { mode: 0o775 });
    chmodSync(join(folder, 'group'), 0o775);
    chownSync(join(folder, 'theirs'), otherUser.uid, otherUser.gid);
    symlinkSync('/etc', join(folder, 'theirs/link'));
    symlinkSync(join(folder, 'theirs/link'), join(folder, 'ours/link'));
    symlinkSync('/etc', join(folder, 'ours/good'));
    symlinkSync(join(folder, 'ours/round'), join(folder, 'ours/round'));
    expect(isRootControlledPath(join(folder, 'ours/file'))).toBe(true);
    expect(isRootControlledPath(join(folder, 'ours/good/file'))).toBe(true);
    expect(isRootControlledPath(join(folder, 'theirs'))).toBe(true);
    expect(isRootControlledPath(join(folder, 'theirs/file'))).toBe(false);
    expect(isRootControlledPath(join(folder, 'theirs/deeper/file'))).toBe(false);
    expect(isRootControlledPath(join(folder, 'group/file'))).toBe(false);
    // The kernel would go to /etc: today. The owner of a link can change its target.
    expect(isRootControlledPath(join(folder, 'ours/link/file'))).toBe(false);
    expect(isRootControlledPath(join(folder, 'ours/round/file'))).toBe(false);
    expect(() => expectRootControlledPath(join(folder, 'theirs/file'))).toThrow(/cfha does not write there as root/);
  });
});

describe('work with the rights of a user', () => {
  asRoot.it('reads and writes what that user may, and root is root afterwards', () => {
    writeFileSync(join(folder, 'secret'), 'of root', { mode: 0o600 });
    mkdirSync(join(folder, 'theirs'));
    chownSync(join(folder, 'theirs'), otherUser.uid, otherUser.gid);
    symlinkSync(join(folder, 'secret'), join(folder, 'theirs/link'));
    const groups = process.getgroups?.();
    expect(() => asServiceUser(otherUser, () => readFileSync(join(folder, 'theirs/link')))).toThrow(/EACCES/);
    expect(() => asServiceUser(otherUser, () => writeFileSync(join(folder, 'theirs/link'), 'x'))).toThrow(/EACCES/);
    expect(asServiceUser(otherUser, () => [process.geteuid?.(), process.getegid?.()])).toEqual([65534, 65534]);
    expect(asServiceUser(otherUser, () => asServiceUser(otherUser, () => process.geteuid?.()))).toBe(65534);
    expect([process.geteuid?.(), process.getegid?.(), process.getgroups?.()]).toEqual([0, 0, groups]);
    expect(readFileSync(join(folder, 'secret'), 'utf8')).toBe('of root');
  });

  asRoot.it('the place decides: root’s own place stays root’s work', () => {
    mkdirSync(join(folder, 'theirs'));
    chownSync(join(folder, 'theirs'), otherUser.uid, otherUser.gid);
    expect(asPathOwner(join(folder, 'file'), otherUser, () => process.geteuid?.())).toBe(0);
    expect(asPathOwner(join(folder, 'theirs/file'), otherUser, () => process.geteuid?.())).toBe(65534);
  });

  test('a promise is refused: its rest would run as root', () => {
    expect(() => asServiceUser(otherUser, () => Promise.resolve(1))).toThrow(/must be synchronous/);
  });
});
