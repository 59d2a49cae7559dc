import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  chownSync,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
} from 'node:fs';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import {
  getBackupPath,
  openBackup,
  readBackupDescription,
  receiveBackup,
  prepareBackupFolder,
} from '../../../../sites/commands/failback-folder.ts';
import { asRoot } from '../../skipping.ts';

const otherUid = 65534;
let base = '';
let spec = { failback: { folder: '' } };

beforeEach(() => {
  base = mkdtempSync('/run/backup-place-');
  chmodSync(base, 0o755);
  spec = { failback: { folder: join(base, 'failback') } };
});
afterEach(() => rmSync(base, { recursive: true, force: true }));

const content = Buffer.from('a backup');
const about = (text: Buffer) => ({ systemId: '7', bytes: 3, sha256: createHash('sha256').update(text).digest('hex') });
async function* inParts(text: Buffer): AsyncGenerator<Buffer> {
  for (const byte of text) yield await Promise.resolve(Buffer.from([byte]));
}
const receive = (text = content) => receiveBackup(spec, about(text), inParts(text));

asRoot.describe('the place of the backup', () => {
  it('is made for root alone, and holds what has arrived whole', async () => {
    prepareBackupFolder(spec, 1000);
    expect(readBackupDescription(spec)).toBeUndefined();
    await receive();
    expect(readBackupDescription(spec)).toEqual(about(content));
    expect(readFileSync(getBackupPath(spec), 'utf8')).toBe('a backup');
    expect(statSync(spec.failback.folder).mode & 0o777).toBe(0o700);
    expect(statSync(getBackupPath(spec)).mode & 0o777).toBe(0o600);
  });

  it('is not named before it is whole', async () => {
    await expect(receiveBackup(spec, about(content), inParts(Buffer.from('a back')))).rejects.toThrow(
      /is incomplete or damaged/,
    );
    expect(readBackupDescription(spec)).toBeUndefined();
    expect(existsSync(`${getBackupPath(spec)}.part`)).toBe(false);
  });

  it('takes no more than was announced, and a margin', async () => {
    async function* endless(): AsyncGenerator<Buffer> {
      for (;;) yield await Promise.resolve(Buffer.alloc(16 * 1024 * 1024));
    }
    await expect(receiveBackup(spec, about(content), endless())).rejects.toThrow(/larger than/);
    expect(existsSync(`${getBackupPath(spec)}.part`)).toBe(false);
  });

  it('is refused where there is no room', () => {
    expect(() => prepareBackupFolder(spec, Number.MAX_SAFE_INTEGER)).toThrow(/cannot store the backup: .* are free$/);
  });

  it.each([
    ['of another user', () => (mkdirSync(spec.failback.folder), chownSync(spec.failback.folder, otherUid, otherUid))],
    ['that others may write', () => (mkdirSync(spec.failback.folder), chmodSync(spec.failback.folder, 0o777))],
    ['below a folder of another user', () => chownSync(base, otherUid, otherUid)],
    [
      'behind a link of another user',
      () => {
        mkdirSync(join(base, 'theirs'));
        chownSync(join(base, 'theirs'), otherUid, otherUid);
        symlinkSync('/etc', join(base, 'theirs', 'link'));
        symlinkSync(join(base, 'theirs', 'link'), spec.failback.folder);
      },
    ],
  ])('is refused in a folder %s, before anything is stopped', (_, prepare) => {
    prepare();
    expect(() => prepareBackupFolder(spec, 1)).toThrow(/users other than root can write to it/);
  });

  it('replaces a part that an earlier call has left, a link for one', async () => {
    prepareBackupFolder(spec, 1);
    const victim = join(base, 'victim');
    writeFileSync(victim, 'untouched');
    symlinkSync(victim, `${getBackupPath(spec)}.part`);
    prepareBackupFolder(spec, 1);
    linkSync(victim, `${getBackupPath(spec)}.part`);
    await receive();
    expect(readFileSync(victim, 'utf8')).toBe('untouched');
    expect(readBackupDescription(spec)).toEqual(about(content));
  });

  it.each([
    ['a file of another user', () => chownSync(getBackupPath(spec), otherUid, otherUid)],
    ['a record of another user', () => chownSync(`${getBackupPath(spec)}.json`, otherUid, otherUid)],
    ['a file that others may write', () => chmodSync(getBackupPath(spec), 0o666)],
    ['a link', () => (rmSync(getBackupPath(spec)), symlinkSync('/etc/passwd', getBackupPath(spec)))],
    ['a pipe', () => (rmSync(getBackupPath(spec)), spawnSync('mkfifo', [getBackupPath(spec)]))],
    ['a file below a folder that others may write', () => chmodSync(spec.failback.folder, 0o777)],
  ])('is not believed with %s', async (_, prepare) => {
    await receive();
    prepare();
    expect(() => readBackupDescription(spec)).toThrow(/could have been changed by a user other than root/);
    if (!existsSync(`${getBackupPath(spec)}.json`) || statSync(`${getBackupPath(spec)}.json`).uid === 0)
      expect(() => openBackup(spec)).toThrow(/could have been changed by a user other than root/);
  });
});
