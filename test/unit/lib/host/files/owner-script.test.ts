import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import {
  chmodSync,
  chownSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { writeFileArgv } from '../../../../../lib/host/files/transfer.ts';
import { localExec } from '../../../../../lib/host/processes/spawn.ts';
import { ownerShellFunctions, rootScriptArgv } from '../../../../../lib/host/files/owner-script.ts';
import { isRootControlledPath } from '../../../../../lib/host/files/as-owner.ts';
import { isRoot } from '../../../service-user.ts';
import { asRoot } from '../../../skipping.ts';

const user = 'nobody';
const uid = 65534;
let folder = '';
let theirs = '';

beforeEach(() => {
  folder = mkdtempSync(isRoot ? '/run/owner-script-' : '/tmp/owner-script-');
  chmodSync(folder, 0o755);
  theirs = join(folder, 'theirs');
  mkdirSync(theirs);
  if (isRoot) chownSync(theirs, uid, uid);
  writeFileSync(join(folder, 'victim'), 'of root', { mode: 0o600 });
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const victim = () => {
  const { uid: owner, mode, nlink } = lstatSync(join(folder, 'victim'));
  return [readFileSync(join(folder, 'victim'), 'utf8'), owner, mode & 0o7777, nlink];
};
const untouched = ['of root', 0, 0o600, 1];

async function shellFinds(path: string): Promise<boolean> {
  const { code } = await localExec({ argv: rootScriptArgv('roots_alone "$1"', ['alone', path]) });
  return code === 0;
}

describe('the shell tells places apart as service-files.ts does', () => {
  asRoot.it('for each kind of directory, link and hole', async () => {
    mkdirSync(join(folder, 'ours'));
    mkdirSync(join(folder, 'group'));
    chmodSync(join(folder, 'group'), 0o775);
    const links = {
      good: '/etc',
      out: '../theirs',
      round: 'round',
      through: join(folder, 'ours/out'),
      relative: '../ours',
      file: '/etc/passwd',
    };
    for (const [name, to] of Object.entries(links)) symlinkSync(to, join(folder, 'ours', name));
    symlinkSync('/etc', join(theirs, 'link'));
    const directories = [
      ...Object.keys(links).map((name) => `ours/${name}`),
      'ours',
      'theirs',
      'theirs/link',
      'group',
      'none',
      'victim',
      '',
    ];
    const paths = directories.flatMap((one) => [one, `${one}/x`, `${one}/none/y`].map((end) => join(folder, end)));
    for (const path of [...paths, '/', '/etc', '/etc/passwd', '/tmp/x', '/tmp/x/y', '/none/x'])
      expect([path, await shellFinds(path)]).toEqual([path, isRootControlledPath(path)]);
    expect(await shellFinds(join(folder, 'ours/x'))).toBe(true);
    expect(await shellFinds(join(folder, 'ours/through/x'))).toBe(false);
  });

  it('a relative path is none of root’s', async () => expect(await shellFinds('etc/passwd')).toBe(false));
});

describe('a program at a place', () => {
  const asOwnerArgv = (path: string, program: string, words: readonly string[]) =>
    rootScriptArgv('as_owner "$@"', ['test', path, user, 'sh', '-euc', program, ...words]);

  asRoot.it('runs as root in root’s own place and as the user elsewhere, with its words as they are', async () => {
    const words = ['show', '$(id)', "it's", 'a  b', ''] as const;
    const program = 'id -u; printf "%s|" "$@"';
    const at = async (path: string) => (await localExec({ argv: asOwnerArgv(path, program, words) })).stdout;
    expect(await at(join(folder, 'file'))).toBe("0\n$(id)|it's|a  b||");
    expect(await at(join(theirs, 'file'))).toBe("65534\n$(id)|it's|a  b||");
  });

  asRoot.it('has the user’s groups alone', async () => {
    const { stdout } = await localExec({
      argv: asOwnerArgv(join(theirs, 'x'), 'id -G', ['groups']),
    });
    expect(stdout.trim()).toBe('65534');
  });

  asRoot.it('cannot read the rest of the script that root’s shell reads', async () => {
    const script = `${ownerShellFunctions}as_user nobody cat\nsecret=hidden\necho end\n`;
    expect((await localExec({ argv: ['sh', '-s'], input: script })).stdout).toBe('end\n');
  });
});

describe('a file that is put', () => {
  const put = (path: string, owner = user, mode = '0600') =>
    localExec({ argv: writeFileArgv({ path, mode, owner, bytes: 3 }), input: 'abc' });

  asRoot.it('in another user’s directory is made with that user’s rights', async () => {
    expect(await put(join(theirs, 'deeper/file'))).toMatchObject({ code: 0, stderr: '' });
    const { uid: owner, mode } = lstatSync(join(theirs, 'deeper/file'));
    expect([owner, mode & 0o777, lstatSync(join(theirs, 'deeper')).uid]).toEqual([uid, 0o600, uid]);
  });

  asRoot.it.each([
    ['a link at its name', 'file'],
    ['a link at its unfinished name', 'file.cfha-new'],
    ['a link at its folder', '.'],
  ])('with %s changes nothing of root’s', async (_, name) => {
    if (name === '.') {
      rmSync(theirs, { recursive: true });
      symlinkSync(folder, theirs);
      if (isRoot) chownSync(folder, uid, uid);
    } else symlinkSync(join(folder, 'victim'), join(theirs, name));
    await put(join(theirs, 'file'));
    expect(victim()).toEqual(untouched);
    expect(lstatSync(join(theirs, 'file')).uid).toBe(uid);
  });

  asRoot.it('with a pipe at each name ends', async () => {
    await localExec({
      argv: ['runuser', '-u', user, '--', 'mkfifo', join(theirs, 'file'), join(theirs, 'file.cfha-new')],
    });
    expect(await put(join(theirs, 'file'))).toMatchObject({ code: 0 });
    expect(readFileSync(join(theirs, 'file'), 'utf8')).toBe('abc');
  });

  asRoot.it('of root is not put where others can write', async () => {
    const { code, stderr } = await put(join(theirs, 'file'), 'root', '0755');
    expect([code, stderr]).toEqual([
      1,
      `${theirs}/file is in a directory that other users than root can change, so cfha does not write there as root\n`,
    ]);
    expect(existsSync(join(theirs, 'file'))).toBe(false);
  });

  asRoot.it('by any path, in a directory whose links are turned meanwhile, changes nothing of root’s', async () => {
    const spin = `cd "$1"; while :; do ln -sfn "$2" file; ln -sfn "$2" file.cfha-new; ln -sfn "\${2%/*}" sub; rm -rf file file.cfha-new sub; done`;
    const { spawn } = await import('node:child_process');
    const swapper = spawn('runuser', ['-u', user, '--', 'sh', '-c', spin, 'spin', theirs, join(folder, 'victim')], {
      stdio: 'ignore',
      detached: true,
    });
    try {
      for (let n = 0; n < 25; n++) await Promise.all([put(join(theirs, 'file')), put(join(theirs, 'sub/victim'))]);
    } finally {
      if (swapper.pid !== undefined) process.kill(-swapper.pid, 'SIGKILL');
    }
    expect(victim()).toEqual(untouched);
  });

  it('has whatever name: no word of it is read again by a shell', async () => {
    await fc.assert(
      fc.property(fc.stringMatching(/^[^/\0.][^/\0]{0,20}$/), async (name) => {
        const path = join(isRoot ? folder : theirs, name);
        const { code } = await localExec({
          argv: writeFileArgv({ path, mode: '0600', owner: isRoot ? 'root' : String(process.getuid?.()), bytes: 3 }),
          input: 'abc',
        });
        expect([code, readFileSync(path, 'utf8')]).toEqual([0, 'abc']);
      }),
      { numRuns: 15 },
    );
  });
});
