import { afterEach, beforeEach, describe, expect } from '@jest/globals';
import {
  chmodSync,
  chownSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
} from 'node:fs';
import { join } from 'node:path';
import { buildSettingsEdit } from '../../../../bootstrap/server/data-directory.ts';
import { unpackTarCall } from '../../../../bootstrap/source/physical/tar-unpacking.ts';
import { OperationalError, type Argv } from '../../../../lib/host/processes/exec.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { hashText } from '../../../../lib/host/files/transfer.ts';
import { asServiceUser } from '../../../../lib/host/files/as-owner.ts';
import { describeSystemError } from '../../../../lib/host/system-error.ts';
import { buildCallCommand, buildGoalCall, type NodeCall } from '../../../../lib/host/node-calls/call.ts';
import { nameDirectoryCall, prepareDirectoryCall } from '../../../../lib/node/data/new-directory.ts';
import {
  adaptDataCall,
  checkUnchangedCall,
  commentOutCall,
  includeSettingsCall,
} from '../../../../lib/node/data/settings-files.ts';
import { isRoot } from '../../service-user.ts';
import { asRoot } from '../../skipping.ts';
import { mountCall, ownMountPointCall } from '../../../../bootstrap/storage/mount-point.ts';

const user = 'nobody';
const uid = 65534;
const bin = '/usr/bin';
let folder = '';
let home = '';
let data = '';

const run = (argv: Argv) => localExec({ argv, timeoutMs: 100_000 });
const shell = (program: string, ...words: string[]) => run(['sh', '-euc', program, 'test', ...words]);
const asNobody = (program: string, ...words: string[]) =>
  run(['runuser', '-u', user, '--', 'sh', '-euc', program, 'test', ...words]);
const call = ({ run: argv, input }: { run: Argv; input: string }) => localExec({ argv, input, timeoutMs: 100_000 });
const adapt = (there: string) => buildSettingsEdit(adaptDataCall, { data: there, version: 0 }, user);
const include = (there: string) => buildSettingsEdit(includeSettingsCall, { data: there }, user);
const keepFile = (file: string, text?: string) =>
  call(
    buildSettingsEdit(
      checkUnchangedCall,
      { file, known: text === undefined ? null : hashText(text), copies: true },
      user,
    ),
  );
const prepareDirectory = (building: string) =>
  call(buildGoalCall(prepareDirectoryCall, { building, bindir: bin, user }));

beforeEach(async () => {
  folder = mkdtempSync(isRoot ? '/run/data-scripts-' : '/tmp/data-scripts-');
  chmodSync(folder, 0o755);
  home = join(folder, 'home');
  data = join(home, 'main');
  await shell(
    'install -d -o "$2" "$1" "$1/main"; umask 077; mkdir "$3"; echo "of root" >"$3/file"',
    home,
    user,
    join(folder, 'victim'),
  );
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** Everything of root's beside the user's home: contents, owners, modes. */
function victim() {
  const at = (name: string) => {
    const { uid: owner, gid, mode } = lstatSync(join(folder, name));
    return [owner, gid, mode & 0o7777];
  };
  const file = join(folder, 'victim/file');
  return [readdirSync(join(folder, 'victim')), readFileSync(file, 'utf8'), at('victim'), at('victim/file')];
}
const untouched = [['file'], 'of root\n', [0, 0, 0o700], [0, 0, 0o600]];

const kinds: Readonly<Record<string, (path: string) => Promise<unknown>>> = {
  'a link to a file of root': (path) => asNobody('ln -s "$2" "$1"', path, join(folder, 'victim/file')),
  'a link to a directory of root': (path) => asNobody('ln -s "$2" "$1"', path, join(folder, 'victim')),
  'a link to nothing in a directory of root': (path) => asNobody('ln -s "$2" "$1"', path, join(folder, 'victim/new')),
  'a directory': (path) => asNobody('mkdir "$1"', path),
  'a file of root': (path) => shell('cp "$2" "$1"; chmod 600 "$1"', path, join(folder, 'victim/file')),
  'a device': (path) => shell('mknod "$1" b 7 99; chown "$2" "$1"', path, user),
};
const names = [
  'postgresql.conf',
  'pg_ident.conf',
  'pg_hba.conf',
  'pg_hba.conf.before-cfha',
  'postmaster.pid',
  'standby.signal',
  'recovery.conf',
  'log',
  'log.before-cfha',
  'postgresql.conf.cfha-new',
  'cfha.conf',
];

/** Makes an edit with the rights that its command asks for, but in this process: hundreds of processes take minutes. */
function tryEdit<Request>(edit: NodeCall<Request, unknown>, request: Request): void {
  expect(buildSettingsEdit(edit, request, user).run.slice(-2)).toEqual([edit.name, user]);
  try {
    void asServiceUser({ name: user, uid, gid: uid, home }, () =>
      edit.run(request, { exec: localExec, say: () => undefined }),
    );
  } catch (error) {
    if (!(error instanceof OperationalError) && describeSystemError(error) === undefined) throw error;
  }
}

describe('what is done to a data directory', () => {
  asRoot.it.each(Object.keys(kinds))('changes nothing of root’s, with %s at each name', async (kind) => {
    for (const name of names) {
      const there = join(home, name);
      await asNobody('mkdir "$1"; cd "$1"; echo a >postgresql.conf; echo b >pg_hba.conf; rm -f "$2"', there, name);
      await kinds[kind]?.(join(there, name));
      const file = join(there, 'pg_hba.conf');
      tryEdit(adaptDataCall, { data: there, version: 0 });
      tryEdit(includeSettingsCall, { data: there });
      for (const known of [hashText('b\n'), null]) tryEdit(checkUnchangedCall, { file, known, copies: true });
    }
    expect(victim()).toEqual(untouched);
  });

  asRoot.it('is done: settings are the user’s own, and include ours once', async () => {
    await shell(
      'cd "$1"; echo "a = 1" >postgresql.conf; echo b >pg_hba.conf; echo 1 >postmaster.pid; echo l >log',
      data,
    );
    for (const edit of [adapt(data), include(data), include(data)])
      expect(await call(edit)).toMatchObject({ code: 0, stderr: '' });
    expect(readFileSync(join(data, 'postgresql.conf'), 'utf8')).toBe("a = 1\n\ninclude_if_exists 'cfha.conf'\n");
    expect(readdirSync(data)).toEqual([
      'log.before-cfha',
      'pg_hba.conf',
      'pg_hba.conf.before-cfha',
      'pg_ident.conf',
      'postgresql.conf',
    ]);
    const { uid: owner, mode } = lstatSync(join(data, 'postgresql.conf'));
    expect([owner, mode & 0o777]).toEqual([uid, 0o600]);
  });

  asRoot.it('drops the lines with which the source’s agent includes its own files', async () => {
    await asNobody(
      'printf "$2" >"$1/postgresql.conf"',
      data,
      "a = 1\\ninclude '/tmp/recovery.conf' # added by pgsql RA\\n",
    );
    expect(await call(adapt(data))).toMatchObject({ code: 0, stderr: '' });
    expect(readFileSync(join(data, 'postgresql.conf'), 'utf8')).toBe('a = 1\n');
  });

  asRoot.it('before a file is replaced: its content is copied, a changed file is refused', async () => {
    const path = join(data, 'pg_hba.conf');
    const keep = (known?: string) => keepFile(path, known);
    for (const text of ['a', 'b']) {
      await asNobody('printf "$2" >"$1"', path, text);
      expect(await keep(text)).toMatchObject({ code: 0, stderr: '' });
    }
    const copies = [`${path}.before-cfha`, `${path}.before-cfha.~1~`].map((name) => readFileSync(name, 'utf8'));
    expect(copies).toEqual(['b', 'a']);
    expect(await keep('a')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('was changed') as unknown,
    });
    expect(readFileSync(path, 'utf8')).toBe('b');
    await shell('chown root "$1"; chmod 600 "$1"', path);
    expect(await keep()).toMatchObject({ code: 0 });
    expect([existsSync(path), readFileSync(`${path}.before-cfha`, 'utf8')]).toEqual([false, 'b']);
  });

  asRoot.it('comments out a line that still has the setting, and keeps a copy', async () => {
    const file = join(data, 'postgresql.auto.conf');
    await asNobody('printf "$2" >"$1"', file, ' Port=1\\nport = 2\\nssl = on');
    const lines = [1, 3].map((line) => ({ line, name: 'port' }));
    expect(await call(buildSettingsEdit(commentOutCall, { file, lines }, user))).toMatchObject({ code: 0, stderr: '' });
    expect([file, `${file}.before-cfha`].map((name) => readFileSync(name, 'utf8'))).toEqual([
      '# removed by cfha:  Port=1\nport = 2\nssl = on\n',
      ' Port=1\nport = 2\nssl = on',
    ]);
  });

  asRoot.it('with a pipe for settings it is refused and does not wait', async () => {
    await asNobody('mkfifo "$1/postgresql.conf"', data);
    for (const edit of [adapt(data), include(data)])
      expect(await call(edit)).toMatchObject({ code: 1, stderr: `${data}/postgresql.conf is not a regular file\n` });
  });

  asRoot.it('with settings of more than 16 MB it is refused, and the settings are unchanged', async () => {
    const path = join(data, 'postgresql.conf');
    await asNobody('echo "include \'x\' # added by pgsql RA" >"$1"; truncate -s 16777217 "$1"', path);
    for (const edit of [adapt(data), include(data)])
      expect(await call(edit)).toMatchObject({
        code: 1,
        stderr: `${path} is larger than 16 MB, so cfha does not edit it. Repair that file\n`,
      });
    expect(lstatSync(path).size).toBe(16_777_217);
  });
});

describe('an unfinished directory', () => {
  const building = () => join(home, 'main.cfha-new');

  asRoot.it('is emptied by its owner, also beside links and below none', async () => {
    await asNobody(
      'mkdir -p "$1/deep/er"; ln -s "$2" "$1/link"; ln -s "$2" "$1/deep/link"; echo 1 >"$1/deep/er/x"',
      building(),
      join(folder, 'victim'),
    );
    expect(await prepareDirectory(building())).toMatchObject({ code: 0, stderr: '' });
    expect([readdirSync(building()), lstatSync(building()).uid, lstatSync(building()).mode & 0o777]).toEqual([
      [],
      uid,
      0o700,
    ]);
    expect(victim()).toEqual(untouched);
  });

  asRoot.it('that is a link is replaced by a directory', async () => {
    await asNobody('ln -s "$2" "$1"', building(), join(folder, 'victim'));
    expect(await prepareDirectory(building())).toMatchObject({ code: 0 });
    expect([lstatSync(building()).isDirectory(), victim()]).toEqual([true, untouched]);
  });

  asRoot.it('is made and named on a volume of root’s, with missing directories above it', async () => {
    const deep = join(folder, 'volume/pg/main');
    expect(await prepareDirectory(`${deep}.cfha-new`)).toMatchObject({ code: 0, stderr: '' });
    expect(lstatSync(join(folder, 'volume')).uid).toBe(0);
    expect([lstatSync(join(folder, 'volume/pg')).uid, lstatSync(`${deep}.cfha-new`).uid]).toEqual([uid, uid]);
    expect(
      await call(buildGoalCall(nameDirectoryCall, { building: `${deep}.cfha-new`, data: deep, user })),
    ).toMatchObject({
      code: 0,
      stderr: '',
    });
    expect(lstatSync(deep).uid).toBe(uid);
    mkdirSync(join(folder, 'plain'));
    const plain = join(folder, 'plain/main');
    expect(await prepareDirectory(`${plain}.cfha-new`)).toMatchObject({ code: 0, stderr: '' });
    expect([lstatSync(`${plain}.cfha-new`).uid, lstatSync(join(folder, 'plain')).uid]).toEqual([uid, 0]);
  });

  asRoot.it('whose way leads into root’s directory is not made there', async () => {
    await asNobody('ln -s "$2" "$1/way"', home, join(folder, 'victim'));
    const { code, stderr } = await prepareDirectory(join(home, 'way/main.cfha-new'));
    expect([code === 0, victim()]).toEqual([false, untouched]);
    expect(stderr).toMatch(/cannot create|permission denied/);
  });

  asRoot.it('with what its owner cannot remove is left, and that is said', async () => {
    await shell('mkdir -p "$1/theirs"; echo 1 >"$1/theirs/file"; chown "$2" "$1"', building(), user);
    const { code, stderr } = await prepareDirectory(building());
    expect([code, stderr]).toEqual([
      1,
      expect.stringContaining(`${building()} contains files that ${user} cannot remove`),
    ]);
  });
});

describe('a place of mounting', () => {
  asRoot.it('below another user’s directory is neither mounted nor given away', async () => {
    const at = join(home, 'archive');
    await asNobody('ln -s "$2" "$1"', at, join(folder, 'victim'));
    const fstab = readFileSync('/etc/fstab', 'utf8');
    const mount = { at, from: 'none', type: 'tmpfs', options: 'defaults', pass: '0', mode: '0755' } as const;
    const because = {
      code: 1,
      stderr: expect.stringContaining('is in a directory that users other than root can write to') as unknown,
    };
    expect(await localExec(buildCallCommand(mountCall, mount))).toMatchObject(because);
    expect(await localExec(buildCallCommand(ownMountPointCall, { at, mode: '0755', user }))).toMatchObject(because);
    expect([readFileSync('/etc/fstab', 'utf8'), victim()]).toEqual([fstab, untouched]);
  });

  asRoot.it('of an archive is refused if the mount would hide files', async () => {
    const at = join(folder, 'archive');
    mkdirSync(join(at, 'wal'), { recursive: true });
    const fstab = readFileSync('/etc/fstab', 'utf8');
    const mount = { at, from: 'none', type: 'tmpfs', options: 'noauto', pass: '0', mode: '0700' } as const;
    const found = await localExec(buildCallCommand(mountCall, { ...mount, needsEmptyDirectory: true }));
    expect(found).toMatchObject({ code: 1, stderr: expect.stringContaining('the mount would hide') as unknown });
    expect(readFileSync('/etc/fstab', 'utf8')).toBe(fstab);
  });

  asRoot.it('of root’s is given to the user', async () => {
    mkdirSync(join(folder, 'archive'));
    expect(
      await localExec(buildCallCommand(ownMountPointCall, { at: join(folder, 'archive'), mode: '0700', user })),
    ).toMatchObject({ code: 0, stderr: '' });
    expect(lstatSync(join(folder, 'archive')).uid).toBe(uid);
  });
});

describe('a tar that is brought along', () => {
  const tar = () => join(folder, 'backup.tar');
  const source = () => join(folder, 'source');
  const pack = async (prepare: string, options = '-cf', within = 'data') => {
    await shell(
      `umask 022; mkdir -p "$1/data/base/1"; cd "$1/data"; echo 15 >PG_VERSION; echo 15 >base/1/PG_VERSION; ${prepare}`,
      source(),
      folder,
    );
    await shell(`tar -C "$1" ${options} "$2" ${within}; chmod 600 "$2"`, source(), tar());
  };
  const unpack = (file = tar()) => localExec(buildCallCommand(unpackTarCall, { tar: file, data, user }));

  asRoot.it.each([['-cf'], ['-czf'], ['-cjf'], ['-cJf']])(
    '%s is unpacked as the user, from root’s own file',
    async (options) => {
      await pack('ln -s base/1 inside; echo s >suid; chmod 6755 suid; chown 1:1 suid', options);
      expect(await unpack()).toMatchObject({ code: 0, stderr: '' });
      expect(readdirSync(data)).toEqual(['PG_VERSION', 'base', 'inside', 'suid']);
      const all = ['.', 'PG_VERSION', 'base/1/PG_VERSION', 'suid'].map((name) => lstatSync(join(data, name)));
      expect(all.map(({ uid: owner, mode }) => [owner, (mode & 0o7077).toString(8)])).toEqual(
        all.map(() => [uid, '0']),
      );
    },
  );

  asRoot.it.each([['data'], ['.']])('with %s in it is unpacked to the directory itself', async (within) => {
    await pack('true', '-cf', within);
    expect(await unpack()).toMatchObject({ code: 0, stderr: '' });
    expect(readdirSync(data)).toEqual(['PG_VERSION', 'base']);
  });

  asRoot.it.each([
    ['a block device', 'mknod disk b 7 0', /Cannot mknod/],
    ['a pipe', 'mkfifo pipe', /neither a file nor a directory/],
    ['a link to a directory elsewhere', 'ln -s "$2/victim" pg_wal', /a link that points outside/],
    ['a link upwards', 'ln -s ../../../victim up', /a link that points outside/],
    ['no data directory', 'find . -name PG_VERSION -delete', /no data directory/],
  ])('with %s is refused', async (_, prepare, because) => {
    await pack(prepare);
    const { code, stderr } = await unpack();
    expect([code === 0, stderr]).toEqual([false, expect.stringMatching(because)]);
    const { stdout } = await shell('find "$1" ! -type f ! -type d ! -type l ! -type p', data);
    expect([stdout, victim(), existsSync(join(data, 'PG_VERSION'))]).toEqual(['', untouched, false]);
  });

  asRoot.it('that writes through a link of its own reaches nothing', async () => {
    await pack('true');
    const second = join(folder, 'second');
    await shell(
      'mkdir -p "$1/data/way" "$2"; echo x >"$1/data/way/file"; ln -s "$3" "$2/way"',
      second,
      join(folder, 'links/data'),
      join(folder, 'victim'),
    );
    await shell(
      'tar -C "$1" -rf "$2" data/way; tar -C "$3" -rf "$2" data/way/file',
      join(folder, 'links'),
      tar(),
      second,
    );
    await unpack();
    expect(victim()).toEqual(untouched);
  });

  asRoot.it('is opened by root only where root alone can write', async () => {
    await pack('true');
    await asNobody('ln -s "$2" "$1/backup.tar"', home, tar());
    expect(await unpack(join(home, 'backup.tar'))).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(`${user} cannot read`) as unknown,
    });
  });

  asRoot.it.each([
    ['a pipe', 'mkfifo "$1"', /is not a regular file/],
    ['nothing', 'true', /No such file/],
  ])('that is %s is refused and not waited for', async (_, make, because) => {
    await asNobody(make, join(home, 'backup.tar'));
    expect(await unpack(join(home, 'backup.tar'))).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(because) as unknown,
    });
  });

  asRoot.it('of another user in a directory for all is refused', async () => {
    await pack('true');
    mkdirSync(join(folder, 'tmp'));
    chmodSync(join(folder, 'tmp'), 0o1777);
    const planted = join(folder, 'tmp/backup.tar');
    await shell('cp "$1" "$2"; chmod 644 "$2"', tar(), planted);
    chownSync(planted, 1, 1);
    expect(await unpack(planted)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('belongs to uid 1') as unknown,
    });
    chownSync(planted, 0, 0);
    expect(await unpack(planted)).toMatchObject({ code: 0, stderr: '' });
  });
});
