import { afterEach, beforeEach, expect, it } from '@jest/globals';
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { canDisableLine } from '../../../../sites/migration/call-lines.ts';
import {
  findOldScriptProblems,
  findUnfinishedMigration,
  listReferenceChanges,
  restoreReferenceScripts,
  disableReferenceScripts,
} from '../../../../sites/migration/reference-files.ts';

let root = '';
let cfha = '';
const read = (file: string): string => readFileSync(root + file, 'utf8');

function write(file: string, text: string): void {
  mkdirSync(dirname(root + file), { recursive: true });
  writeFileSync(root + file, text, { mode: 0o750 });
}

function describeTree(): readonly unknown[] {
  return readdirSync(root, { recursive: true, encoding: 'utf8' })
    .toSorted()
    .map((name) => ({ name, found: lstatSync(`${root}/${name}`) }))
    .map(({ name, found }) => [name, found.mode, found.isFile() && read(`/${name}`)]);
}

beforeEach(() => {
  root = realpathSync(mkdtempSync(`${tmpdir()}/cfha-migration-`));
  cfha = `${root}/usr/sbin/cfha`;
  for (const name of ['cfha', 'pgsql-standby-check-promote', 'pgsql-primary-archive-wal'])
    write(`/usr/sbin/${name}`, name);
  write('/etc/cron.daily/pgsql-replication', 'MAX_AGE=7\n');
  write('/etc/cron.d/pgsql-replication', '* * * * * root pgsql-standby-check-promote\n@daily root backup\n');
  write('/etc/rc.d/rc.local', 'if true; then\n  /usr/sbin/pgsql-standby-check-access\nfi\n');
  symlinkSync('rc.d/rc.local', `${root}/etc/rc.local`);
});
afterEach(() => rmSync(root, { recursive: true }));

it('install is refused for each line and each file, until they are set aside', () => {
  expect(findOldScriptProblems(cfha, root).map((line) => line.replace(root, ''))).toEqual([
    '/etc/rc.d/rc.local, line 2, runs pgsql-standby-check-access',
    '/etc/cron.d/pgsql-replication, line 1, runs pgsql-standby-check-promote',
    '/etc/cron.daily/pgsql-replication belongs to the former scripts',
    '/usr/sbin/pgsql-primary-archive-wal belongs to the former scripts',
    '/usr/sbin/pgsql-standby-check-promote belongs to the former scripts',
    expect.stringContaining('Run cfha sites migrate'),
  ]);
  disableReferenceScripts(cfha, root);
  expect(findOldScriptProblems(cfha, root)).toEqual([]);
});

it('a migration is unfinished from the retirement until the links to cfha exist', () => {
  expect(findUnfinishedMigration(root)).toEqual([]);
  disableReferenceScripts(cfha, root);
  expect(findUnfinishedMigration(root)).toHaveLength(1);
  symlinkSync(cfha, `${root}/usr/sbin/pgsql-standby-check-promote`);
  expect(findUnfinishedMigration(root)).toEqual([]);
});

it('other jobs stay, and only the script of archive_command leads to cfha', () => {
  disableReferenceScripts(cfha, root);
  expect(read('/etc/cron.d/pgsql-replication')).toBe(
    '#cfha-migrate# * * * * * root pgsql-standby-check-promote\n@daily root backup\n',
  );
  expect(read('/etc/rc.local')).toBe('if true; then\n: #cfha-migrate#   /usr/sbin/pgsql-standby-check-access\nfi\n');
  expect(readlinkSync(`${root}/usr/sbin/pgsql-primary-archive-wal`)).toBe(cfha);
  expect(readdirSync(`${root}/usr/sbin`).filter((name) => name.includes('promote'))).toEqual([
    'pgsql-standby-check-promote.before-cfha~',
  ]);
});

it('every file returns with its text and its mode, also after repeated steps', () => {
  const before = describeTree();
  disableReferenceScripts(cfha, root);
  disableReferenceScripts(cfha, root);
  expect(listReferenceChanges(cfha, root).toRestore).toHaveLength(5);
  restoreReferenceScripts(root);
  restoreReferenceScripts(root);
  expect(describeTree()).toEqual(before);
  expect(listReferenceChanges(cfha, root).toRestore).toEqual([]);
});

it('a line that was added after the migration survives the release', () => {
  disableReferenceScripts(cfha, root);
  write('/etc/rc.local', `mount /srv\n${read('/etc/rc.local')}`);
  restoreReferenceScripts(root);
  expect(read('/etc/rc.local')).toBe('mount /srv\nif true; then\n  /usr/sbin/pgsql-standby-check-access\nfi\n');
});

it('a script that a package has installed again is a conflict', () => {
  disableReferenceScripts(cfha, root);
  expect(listReferenceChanges(cfha, root).conflicts).toEqual([]);
  write('/usr/sbin/pgsql-standby-check-promote', 'newer');
  expect(listReferenceChanges(cfha, root).conflicts).toEqual([expect.stringContaining('both exist')]);
});

it('a call within another command is reported', () => {
  expect(listReferenceChanges(cfha, root).tangledCalls).toEqual([]);
  write('/etc/rc.local', 'mount /srv; pgsql-primary-check-start\n');
  expect(listReferenceChanges(cfha, root).tangledCalls).toEqual([expect.stringContaining('line 1, does more')]);
});

it.each([
  ['', '*/2 * * * * root test -x job && job', true],
  ['', '  /usr/sbin/job >>/var/log/job.log 2>&1 &', true],
  ['', '"$SBIN/job" || true # at boot', true],
  ['', 'if job; then', false],
  ['', 'job && mount /srv', false],
  ['', 'JOB=/usr/sbin/job', false],
  ['', 'job \\', false],
  ['nice \\', 'job', false],
])('after %j, the line %j can be disabled: %s', (before, line, can) => {
  expect(canDisableLine([before, line], 2)).toBe(can);
});
