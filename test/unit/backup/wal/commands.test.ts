// The commands of cfha wal, run as the service user: exit codes and what they print.
import { existsSync, mkdirSync, openSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { findUser } from '../../../../lib/host/identity.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { walInitCommand, walPruneCommand, walStatusCommand } from '../../../../backup/wal/administration.ts';
import { readStandbyNotes } from '../../../../backup/wal/archive-contents/standby-notes.ts';
import { nodeFileSystem, type FileSystem } from '../../../../backup/wal/disk.ts';
import { runWalFileCommand } from '../../../../backup/wal/file-call.ts';
import { settingsFile } from '../../../../backup/wal/settings.ts';
import { servePostgres, type Answer } from '../../lib/postgres/client/pretend-server.ts';
import { isRoot } from '../../service-user.ts';
import { asRoot, needing } from '../../skipping.ts';
import { first, place, remove, systemId, type Place } from './archive-of.ts';

const postgres = await findUser('postgres', createSpawnExec());
/** /etc/cfha/wal.conf of this machine would be read, too. */
const asPostgres = needing(
  `root, the user postgres, and no ${settingsFile}`,
  isRoot && postgres !== undefined && !existsSync(settingsFile),
);

let at: Place;
beforeEach(() => {
  if (isRoot) process.seteuid?.(postgres?.uid ?? 65_534);
  at = place();
});
afterEach(() => {
  remove(at);
  if (isRoot) process.seteuid?.(0);
});

describe('the commands of PostgreSQL', () => {
  const configured = (text?: string): FileSystem => ({
    ...nodeFileSystem,
    openSync: (path, flags, mode) => {
      if (path !== settingsFile) return openSync(path, flags, mode);
      const file = join(at.data, text === undefined ? 'missing' : 'wal.conf');
      if (text !== undefined) writeFileSync(file, text);
      return openSync(file, flags);
    },
    existsSync: (path) => path !== 'standby.signal' && existsSync(path),
  });
  const standby = (disk: FileSystem): FileSystem => ({
    ...disk,
    existsSync: (path) => path === 'standby.signal' || existsSync(path),
  });
  const archive = (directory?: string) =>
    ({ action: 'archive', arguments: [join(at.data, first), first], directory }) as const;
  const restore = (directory?: string) =>
    ({ action: 'restore', arguments: [first, join(at.data, 'copy')], directory }) as const;

  it('refuse a wal.conf that is larger than its limit', () => {
    expect(runWalFileCommand(archive(), configured(`directory = ${at.directory} ${'#'.repeat(2 ** 20)}`))).toBe(1);
  });

  it('use the directory of the command line, or of wal.conf', () => {
    expect(runWalFileCommand(archive(at.directory), configured())).toBe(0);
    expect(runWalFileCommand(restore(), configured(`directory = ${at.directory}`))).toBe(0);
    expect(readFileSync(join(at.data, 'copy')).equals(readFileSync(join(at.data, first)))).toBe(true);
  });

  it('do not abort a promotion, which removes standby.signal before its last call', () => {
    const withFiles = (...names: readonly unknown[]): FileSystem => ({
      ...configured(),
      existsSync: (path) => names.includes(path),
    });
    expect(runWalFileCommand(restore('/nowhere'), withFiles('postmaster.pid'))).toBe(1);
    expect(runWalFileCommand(restore('/nowhere'), withFiles('postmaster.pid', 'recovery.signal'))).toBe(255);
  });

  /** A data directory with a signal file, and the control file of another system. */
  const recovering = (signal: string, work: () => void): void => {
    const before = process.cwd();
    mkdirSync(join(at.data, 'global'));
    for (const [name, content] of [
      [signal, ''],
      ['global/pg_control', Buffer.alloc(8, 1)],
    ] as const)
      writeFileSync(join(at.data, name), content);
    process.chdir(at.data);
    try {
      work();
    } finally {
      process.seteuid?.(process.getuid?.() ?? 0);
      process.chdir(before);
    }
  };

  it.each([
    ['standby.signal', 1],
    ['recovery.signal', 255],
  ])('with a mirror and %s, restore no WAL of another system', (signal, code) => {
    runWalFileCommand(archive(at.directory), configured());
    recovering(signal, () =>
      expect(runWalFileCommand({ ...restore(at.directory), mirror: at.directory }, nodeFileSystem)).toBe(code),
    );
  });

  it.each([
    ['standby.signal', 1],
    ['recovery.signal', 0],
  ])('with %s, restore an invalid history with exit code %i', (signal, code) => {
    const history = '00000002.history';
    runWalFileCommand(archive(at.directory), configured());
    writeFileSync(join(at.directory, history), 'garbage\n');
    writeFileSync(join(at.data, 'postmaster.pid'), `99\n${at.data}\n1\n5432\n/tmp\n*\n1 1\nstarting\n`);
    const call = { ...restore(at.directory), arguments: [history, join(at.data, 'copy')] } as const;
    recovering(signal, () => expect(runWalFileCommand(call, nodeFileSystem)).toBe(code));
  });

  it('fail without one: a recovery stops, and a standby asks again', () => {
    expect([runWalFileCommand(archive(), configured()), runWalFileCommand(restore(), configured())]).toEqual([1, 255]);
    expect([
      runWalFileCommand(archive(), standby(configured())),
      runWalFileCommand(restore(), standby(configured())),
    ]).toEqual([1, 1]);
  });

  it('print the cause for the log of the server', () => {
    const [write, printed] = [process.stderr.write.bind(process.stderr), [] as string[]];
    process.stderr.write = (text) => printed.push(String(text)) > 0;
    runWalFileCommand(archive(), configured());
    process.stderr.write = write;
    expect(printed.join()).toContain('no archive directory is configured');
  });

  asRoot.it('are refused to root', () => {
    process.seteuid?.(0);
    expect([
      runWalFileCommand(archive(at.directory), configured()),
      runWalFileCommand(restore(at.directory), configured()),
    ]).toEqual([1, 255]);
    expect(existsSync(join(at.directory, first))).toBe(false);
  });
});

asPostgres.describe('the commands of an administrator', () => {
  const run = async (
    command: (output: { out: (text: string) => void; err: (text: string) => void }) => Promise<number>,
  ) => {
    const printed = { out: '', err: '' };
    const code = await command({
      out: (text) => void (printed.out += text),
      err: (text) => void (printed.err += text),
    });
    return { code, ...printed };
  };
  const options = (more: object = {}) => ({ directory: at.directory, data: at.data, json: false, ...more });

  it('status reports the archive of a node without a server', async () => {
    const text = await run((output) => walStatusCommand(options(), output));
    expect([text.code, text.err]).toEqual([0, '']);
    expect(text.out).toContain(`server:  no server runs in ${at.data}\n`);
    const json = await run((output) => walStatusCommand(options({ json: true }), output));
    expect(JSON.parse(json.out)).toMatchObject({
      directory: at.directory,
      files: 0,
      server: { silent: `no server runs in ${at.data}` },
    });
  });

  it('status counts gaps by the size of a segment', async () => {
    for (const n of ['0', 'F'])
      writeFileSync(join(at.directory, `0000000100000000000000${n}F`), readFileSync(join(at.data, first)));
    const { out, code } = await run((output) => walStatusCommand(options(), output));
    expect([code, out.includes('gap:     239 missing')]).toEqual([3, true]);
  });

  it('status takes 16 MB for the size of a segment that cannot be read', async () => {
    const gaps = async (content: Buffer | string) => {
      for (const name of ['0000000100000000000000FF', '000000010000000100000000'])
        writeFileSync(join(at.directory, name), content);
      return /^gap.*$/m.exec((await run((output) => walStatusCommand(options(), output))).out)?.[0];
    };
    expect(await gaps('x')).toBe('gaps:    none');
    expect(await gaps(readFileSync(join(at.data, first)))).toContain('3840 missing');
  });

  it('prune has nothing to do without a server', async () => {
    const prune = (json: boolean) =>
      run((output) => walPruneCommand({ ...options({ json }), json, keepDays: undefined, dryRun: false }, output));
    const says = `no server runs in ${at.data}: nothing to do`;
    expect(await prune(false)).toEqual({ code: 0, out: `${says}\n`, err: '' });
    expect(JSON.parse((await prune(true)).out)).toEqual({
      removed: { files: 0, bytes: 0, segments: 'none', names: [] },
      says,
    });
  });

  describe('prune with a server', () => {
    const limits = { keepDays: 1, dryRun: false, json: false };
    const row = {
      in_recovery: false,
      system_id: systemId,
      timeline: 1,
      segment_bytes: 1 << 20,
      restart: '0/900000',
      backups: 0,
      standbys: '[]',
      slots: '[]',
      waiting: 0,
      failing: null,
    };
    const prune = async (more: object = {}, answer: Answer = row) => {
      writeFileSync(join(at.data, 'postmaster.pid'), `4711\n${at.data}\n1\n5432\n${at.root}\n`);
      const server = await servePostgres(at.root, answer);
      const result = await run((output) => walPruneCommand({ ...options(), ...limits, ...more }, output));
      await new Promise((ended) => server.close(ended));
      return result;
    };
    const archived = join('archive', first);

    it('removes old files on the primary, or only names them', async () => {
      writeFileSync(join(at.root, archived), 'x');
      utimesSync(join(at.root, archived), 5, 5);
      expect((await prune({ dryRun: true })).out).toContain(`would remove 1 files`);
      expect((await prune({ dryRun: true, keepDays: 99_999 })).out).toContain(`would remove 0 files`);
      expect(existsSync(join(at.root, archived))).toBe(true);
      const { code, out } = await prune({ json: true });
      expect([code, JSON.parse(out)]).toMatchObject([0, { dryRun: false, removed: { files: 1 } }]);
      expect(existsSync(join(at.root, archived))).toBe(false);
    });

    it('writes the note of a standby, unless it only names files', async () => {
      const standby = { ...row, in_recovery: true };
      const says = 'this node is a standby; only the primary prunes the archive\n';
      expect([await prune({ dryRun: true }, standby), readStandbyNotes(at.directory)]).toEqual([
        { code: 0, out: says, err: '' },
        [],
      ]);
      expect([(await prune({}, standby)).out, readStandbyNotes(at.directory).length]).toEqual([says, 1]);
    });

    it('removes nothing if the server does not answer, or another one was promoted', async () => {
      expect(await prune({}, { sqlState: '57P03' })).toMatchObject({
        code: 1,
        err: expect.stringMatching(/does not answer .*; nothing was removed\n$/),
      });
      writeFileSync(join(at.directory, '00000002.history'), 'x');
      expect(await prune()).toMatchObject({
        code: 1,
        err: expect.stringMatching(/^cfha wal prune: the archive has 00000002.history, .*; nothing was removed\n$/),
      });
    });
  });

  it('init marks an archive once', async () => {
    mkdirSync(join(at.data, 'global'));
    const control = Buffer.alloc(8192);
    control.writeBigUInt64LE(BigInt(systemId));
    writeFileSync(join(at.data, 'global/pg_control'), control);
    const init = (directory: string) =>
      run((output) => walInitCommand({ directory, data: at.data, plan: false, json: false }, output));
    const fresh = join(at.root, 'new');
    expect((await init(fresh)).out).toMatch(
      new RegExp(`^${fresh} is now the archive of system ${systemId} \\([0-9a-f]{16}\\)\\n$`),
    );
    expect(await init(at.directory)).toEqual({
      code: 0,
      out: `${at.directory} is the archive of system ${systemId} (abc)\n`,
      err: '',
    });
  });

  it('name what is not configured', async () => {
    const without = await run((output) => walStatusCommand(options({ directory: undefined }), output));
    expect(without).toEqual({
      code: 1,
      out: '',
      err: expect.stringMatching(/^cfha wal status: no archive directory is configured: add postgres\.archive/),
    });
    const noData = await run((output) =>
      walInitCommand({ directory: at.directory, data: undefined, plan: false, json: false }, output),
    );
    expect(noData).toMatchObject({ code: 1, err: expect.stringContaining('no data directory is configured') });
  });
});
