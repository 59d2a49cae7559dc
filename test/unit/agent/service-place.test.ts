// Actions run as root in directories of the service user, who may have put unexpected files there.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chownSync,
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { changeIncludeLines } from '../../../agent/act/configuration.ts';
import { executeFileStep } from '../../../agent/act/files.ts';
import { startServer } from '../../../agent/act/pg-ctl.ts';
import { migrateLegacyRewindRecord } from '../../../agent/records/earlier-rewind.ts';
import { readServerFiles } from '../../../agent/look/files.ts';
import { buildPreservedWalPath } from '../../../agent/look/rejoin-facts.ts';
import {
  isLegacyRewindMigrated,
  readPreservedWalRecord,
  readStartedRewind,
  writeStartedRewind,
} from '../../../agent/records/rewind.ts';
import type { ActionContext } from '../../../agent/context.ts';
import type { Step } from '../../../agent/steps.ts';
import { findOtherTmpdirOwner } from '../../../agent/records/tmpdir-owner.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { isRoot, makeRootPlace, makeServicePlace, serviceUser } from '../service-user.ts';
import { asRoot } from '../skipping.ts';
import { aCall } from './pretend-region.ts';

let place = '';
let roots = '';
let victim = '';

beforeEach(() => {
  [place, roots] = [makeServicePlace(), makeRootPlace()];
  victim = join(roots, 'victim');
  mkdirSync(victim, { mode: 0o755 });
  writeFileSync(join(victim, 'file'), 'root’s', { mode: 0o600 });
});
afterEach(() => {
  for (const folder of [place, roots]) rmSync(folder, { recursive: true });
});

const idle: Exec = () => Promise.resolve({ code: 3, stdout: '', stderr: '' });

function aSite(parameters: Record<string, string> = {}, resource = 'pg'): ActionContext {
  const given = {
    pgdata: join(place, 'data'),
    tmpdir: join(place, 'tmp'),
    config: join(place, 'postgresql.conf'),
    logfile: join(place, 'pg.log'),
    socketdir: join(place, 'sockets'),
    passfile: join(place, 'pass'),
    ...parameters,
  };
  const call = aCall(given, { CFPGSQL_STATE: join(roots, 'state'), OCF_RESOURCE_INSTANCE: resource });
  return { action: 'start', call, user: serviceUser, exec: idle, deadline: Infinity };
}

const change = (step: Step, site = aSite()) => executeFileStep(step as Parameters<typeof executeFileStep>[0], site);
const theirs = (path: string): string => {
  if (isRoot) chownSync(path, serviceUser.uid, serviceUser.gid);
  return path;
};
const untouched = (): void => {
  const self = process.geteuid?.();
  expect([lstatSync(victim).uid, lstatSync(victim).mode & 0o777]).toEqual([self, 0o755]);
  expect(lstatSync(join(victim, 'file'))).toMatchObject({ uid: self, mode: 0o100600 });
  expect(readFileSync(join(victim, 'file'), 'utf8')).toBe('root’s');
};

describe('make directories', () => {
  it('makes them for the service user, and records whose tmpdir is', () => {
    expect(change({ do: 'make directories' })).toEqual({});
    for (const name of ['tmp', 'sockets', 'pg.log'])
      expect(lstatSync(join(place, name))).toMatchObject({ uid: serviceUser.uid });
    expect(lstatSync(join(place, 'tmp')).mode & 0o777).toBe(0o700);
    expect(findOtherTmpdirOwner(aSite({}, 'other'))).toMatchObject({ owner: 'pg' });
    expect(findOtherTmpdirOwner(aSite())).toBeUndefined();
  });

  asRoot.it('gives away nothing that a link leads to', () => {
    symlinkSync(victim, join(place, 'tmp'));
    expect(JSON.stringify(change({ do: 'make directories' }))).toContain(`does not belong to ${serviceUser.name}`);
    untouched();
  });

  asRoot.it('gives a directory of root’s to the user, in a place that is root’s alone', () => {
    mkdirSync(join(roots, 'tmp'));
    expect(change({ do: 'make directories' }, aSite({ tmpdir: join(roots, 'tmp') }))).toEqual({});
    expect(lstatSync(join(roots, 'tmp'))).toMatchObject({ uid: serviceUser.uid, mode: 0o40700 });
  });

  asRoot.it('makes no log file where a link leads to a directory of root’s', () => {
    symlinkSync(join(victim, 'log'), join(place, 'pg.log'));
    change({ do: 'make directories' });
    expect(existsSync(join(victim, 'log'))).toBe(false);
    untouched();
  });
});

describe('files of tmpdir and of the data', () => {
  beforeEach(() => {
    for (const name of ['tmp', 'data']) theirs((mkdirSync(join(place, name)), join(place, name)));
  });
  const files = [
    'recovery.conf',
    'rep_mode.conf',
    'PGSQL.lock',
    'xlog_note.0',
    'standby.signal',
    'postmaster.pid',
  ] as const;
  const pathOf = (file: string): string =>
    join(place, ['standby.signal', 'postmaster.pid'].includes(file) ? 'data' : 'tmp', file);

  it.each(files)('%s is written and removed where a link lies, and what that leads to stays', (file) => {
    for (const name of [pathOf(file), `${pathOf(file)}.cfpgsql-new`]) symlinkSync(join(victim, 'file'), name);
    expect(change({ do: 'write file', file, content: 'text' })).toEqual({});
    expect(readFileSync(pathOf(file), 'utf8')).toBe('text');
    expect(lstatSync(pathOf(file))).toMatchObject({ uid: serviceUser.uid });
    expect(change({ do: 'remove file', file })).toEqual({});
    expect(existsSync(pathOf(file))).toBe(false);
    untouched();
  });

  asRoot.it('nothing is written into a directory of root’s that tmpdir has become', () => {
    rmSync(join(place, 'tmp'), { recursive: true });
    symlinkSync(victim, join(place, 'tmp'));
    for (const file of files.filter((name) => pathOf(name).includes('/tmp/')))
      expect(change({ do: 'write file', file, content: 'x' }).failed).toMatchObject({ code: 'STEP_FAILED' });
    untouched();
  });

  it.each(['fifo', 'sparse', 'directory'])('a %s is read without waiting, and is nothing', (kind) => {
    for (const path of [...files.map(pathOf), join(place, 'pass')]) {
      if (kind === 'fifo') execFileSync('mkfifo', [path]);
      else if (kind === 'directory') mkdirSync(path);
      else truncateSync((writeFileSync(path, ''), path), 2 ** 31);
    }
    const found = readServerFiles(aSite());
    expect(found).toMatchObject({
      pidFile: undefined,
      notes: [],
      syncNames: undefined,
      passfile: '',
      rogueLock: false,
    });
    expect(found.lock).toBe(true);
  });

  asRoot.it('a file of root’s is not read by a link', () => {
    writeFileSync(join(victim, 'file'), '4711\n/var/lib/postgresql\n', { mode: 0o600 });
    symlinkSync(join(victim, 'file'), pathOf('postmaster.pid'));
    symlinkSync(join(victim, 'file'), pathOf('xlog_note.0'));
    expect(readServerFiles(aSite())).toMatchObject({ pidFile: undefined, notes: [] });
  });

  asRoot.it('a lock that cannot be looked at counts as there', () => {
    rmSync(join(place, 'tmp'), { recursive: true });
    mkdirSync(join(place, 'tmp'), { mode: 0o700 });
    expect(readServerFiles(aSite()).lock).toBe(true);
    // Only root can write in this directory, so root reads it.
    expect(readServerFiles(aSite({ tmpdir: join(roots, 'tmp') })).lock).toBe(false);
  });

  it.each(['fifo', 'link'])('a configuration that is a %s is not replaced', async (kind) => {
    const config = join(place, 'postgresql.conf');
    if (kind === 'fifo') execFileSync('mkfifo', [config]);
    else symlinkSync(join(victim, 'none'), config);
    const { failed } = await changeIncludeLines({ do: 'include in configuration', file: 'recovery.conf' }, aSite());
    expect(failed).toMatchObject({ code: 'STEP_FAILED' });
    untouched();
  });
});

describe('the record of a rewind', () => {
  const name = '1-0_3000000';
  const earlier = (text: string): void => {
    for (const folder of ['tmp', 'tmp/kept', `tmp/kept/${name}`])
      theirs((mkdirSync(join(place, folder), { recursive: true }), join(place, folder)));
    writeFileSync(join(place, 'tmp/rejoin'), text);
    const record = {
      systemId: '7000000000000000001',
      timeline: 1,
      fork: '0/3000000',
      end: '0/3000400',
      transactions: [],
    };
    writeFileSync(join(place, `tmp/kept/${name}/record.json`), `${JSON.stringify(record, undefined, 2)}\n`);
  };

  it('lies in a directory of root’s alone', () => {
    expect(change({ do: 'write file', file: 'rejoin', content: `${name}\n` })).toEqual({});
    expect(readStartedRewind(aSite().call)).toBe(name);
    for (const folder of ['state', 'state/rejoin/pg']) expect(lstatSync(join(roots, folder)).mode & 0o777).toBe(0o700);
    expect(change({ do: 'remove file', file: 'rejoin' })).toEqual({});
    expect(readStartedRewind(aSite().call)).toBeUndefined();
  });

  it('of an earlier version is moved there, with what was kept', async () => {
    earlier(`${name}\n`);
    writeFileSync(join(place, `tmp/kept/${name}/no-rewind`), 'it has not worked\n');
    await migrateLegacyRewindRecord(aSite());
    expect(readStartedRewind(aSite().call)).toBe(name);
    expect(readPreservedWalRecord(aSite().call, name)).toEqual({
      systemId: '7000000000000000001',
      end: '0/3000400',
      noRewind: 'it has not worked',
    });
    expect(existsSync(join(place, 'tmp/rejoin'))).toBe(false);
  });

  it('is not believed a second time', async () => {
    await migrateLegacyRewindRecord(aSite());
    earlier(`${name}\n`);
    await migrateLegacyRewindRecord(aSite());
    expect([isLegacyRewindMigrated(aSite().call), readStartedRewind(aSite().call)]).toEqual([true, undefined]);
  });

  it.each(['../..', '../../etc', '1-0_3000000/../x', `${name}\0`, ''])('names nothing else: %j', async (text) => {
    earlier(text);
    await migrateLegacyRewindRecord(aSite());
    expect(readStartedRewind(aSite().call)).toBeUndefined();
    expect(() => buildPreservedWalPath(text, aSite())).toThrow(/not a valid folder name for preserved WAL/);
  });

  it('waits until the work of that version has ended, and is found where its move was interrupted', async () => {
    earlier(`${name}\n`);
    // Killed between the record and the word that all has been moved.
    writeStartedRewind(aSite().call, name);
    await migrateLegacyRewindRecord(aSite());
    expect([isLegacyRewindMigrated(aSite().call), readStartedRewind(aSite().call)]).toEqual([true, name]);
    expect(existsSync(join(place, 'tmp/rejoin'))).toBe(false);
  });
});

describe('the mark of an earlier version in tmpdir', () => {
  it('counts until root has recorded whose the directory is', () => {
    theirs((mkdirSync(join(place, 'tmp')), join(place, 'tmp')));
    writeFileSync(join(place, 'tmp/cfpgsql.resource'), 'pg\n');
    expect(findOtherTmpdirOwner(aSite({}, 'other'))).toEqual({
      owner: 'pg',
      file: join(place, 'tmp/cfpgsql.resource'),
    });
    expect(change({ do: 'make directories' })).toEqual({});
    expect(existsSync(join(place, 'tmp/cfpgsql.resource'))).toBe(false);
    writeFileSync(join(place, 'tmp/cfpgsql.resource'), 'other\n');
    expect(findOtherTmpdirOwner(aSite())).toBeUndefined();
    // By another name of it as well.
    renameSync(join(place, 'tmp'), join(place, 'moved'));
    symlinkSync(join(place, 'tmp'), join(place, 'link'));
    renameSync(join(place, 'moved'), join(place, 'tmp'));
    expect(findOtherTmpdirOwner(aSite({ tmpdir: join(place, 'link') }, 'other'))).toMatchObject({ owner: 'pg' });
  });
});

it('the start of a killed action has left a server: its postmaster.pid stays, and it gets no twin', async () => {
  const [data, program] = [join(place, 'data'), join(place, 'postgres')];
  const site = aSite({ pgctl: join(place, 'pg_ctl') });
  mkdirSync(data);
  copyFileSync('/bin/cat', program);
  const postmaster = spawn(program, { cwd: theirs(data), uid: serviceUser.uid, gid: serviceUser.gid });
  const pidFile = join(data, 'postmaster.pid');
  const removal = { do: 'remove file', file: 'postmaster.pid' } as const;
  await once(postmaster, 'spawn');
  writeFileSync(pidFile, `${postmaster.pid}\n`);
  change(removal, site);
  expect(existsSync(pidFile)).toBe(true);
  expect(await startServer({ do: 'start server' }, site, {})).toEqual({});
  postmaster.stdin.end();
  await once(postmaster, 'exit');
  change(removal, site);
  expect(existsSync(pidFile)).toBe(false);
});
