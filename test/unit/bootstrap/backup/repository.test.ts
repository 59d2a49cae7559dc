import { expect, test } from '@jest/globals';
import { buildRegionContext } from '../../../../bootstrap/context.ts';
import type { Facts, HostFacts } from '../../../../bootstrap/look/facts.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { parseRegionSpec } from '../../../../region/file/region-file.ts';
import { collectRepositoryFindings } from '../../../../bootstrap/backup/repository/preflight.ts';
import { findRepository } from '../../../../region/repository/repository.ts';
import { parseRepositoryState } from '../../../../bootstrap/backup/repository/state.ts';
import { findNeededRelease } from '../../../../region/repository/versions.ts';
import { aContext, aFile, aSpec, passwords, PretendHosts } from '../pretend-hosts.ts';

const s3 = { endpoint: 's3.test', bucket: 'backups', access_key: 'id', secret_key: { env: 'S' } };
const repository = { s3, key: { env: 'K' } };
const own = { key: 'the-encryption-key', secretKey: 'the-s3-secret', ca: '' };
const context = buildRegionContext({
  ...aContext(),
  spec: aSpec({ backup: { repository }, postgres: { ...aFile.postgres, source: { backup: true } } }),
  passwords: { ...passwords, repositories: { own } },
});

async function readBareFacts(change: Partial<HostFacts> = {}): Promise<Facts> {
  const { facts } = await new PretendHosts(aContext()).collectFacts();
  return {
    hosts: Object.fromEntries(Object.entries(facts.hosts).map(([name, host]) => [name, { ...host, ...change }])),
  };
}

test.each([
  ['backup.repository', { backup: { repository: { ...repository, directory: '/srv/backups' } } }],
  ['backup.repository', { backup: { repository: { key: repository.key } } }],
  ['backup.repository.key', { backup: { repository: { s3 } } }],
  [
    'backup.repository.s3.endpoint',
    { backup: { repository: { ...repository, s3: { ...s3, endpoint: 'http://s3.test' } } } },
  ],
  ['backup', { backup: { repository, pgbackrest: 'dc1' } }],
  ['backup.from', { backup: { repository, from: 'standby' } }],
  ['postgres.archive', { backup: { repository }, postgres: { ...aFile.postgres, archive: { directory: '/srv/wal' } } }],
])('a wrong file has one problem, at %s', (path, keys) => {
  expect(parseRegionSpec(JSON.stringify({ ...aFile, ...keys }))).toMatchObject({ problems: [{ path }] });
});

test('secrets reach the nodes only on standard input', async () => {
  const facts = await readBareFacts();
  const commands = listGoals(context).flatMap((goal) => goal.commands(facts));
  const printed = commands.flatMap(({ run, summary }) => [...run, summary]).join();
  for (const secret of [own.key, own.secretKey]) {
    expect(printed).not.toContain(secret);
    const receivers = commands.filter(({ input = '' }) => input.includes(secret));
    const kinds = receivers.map(({ run }) => run.find((word) => ['0600', 'restore-backup'].includes(word)));
    expect(kinds).toEqual(['0600', '0600', 'restore-backup']);
  }
});

test('a new machine gets the configuration before it is cloned', () => {
  const ids = listGoals({ ...context, replaced: 'db2' }).map(({ id }) => id);
  expect(ids.slice(0, ids.indexOf('postgres/settings') - 1)).toContain('repository/files');
});

const formatInfo = (status: string, db = '', backup = ''): string =>
  `[{"repo":[{"status":${status}}],"db":[${db}],"backup":[${backup}]}]`;
const upgraded = formatInfo(
  '{"code":0,"message":"ok"}',
  '{"id":1,"system-id":1},{"id":2,"system-id":7719999999999999991}',
  '{"database":{"id":1}}',
);

test('a backup from before a major upgrade does not count', () => {
  expect(parseRepositoryState(upgraded)).toEqual({ state: 'used', systemId: '7719999999999999991', hasBackup: false });
});

test('the random bytes from a wrong key do not hide the cause', () => {
  const status = '{"code":99,"message":"[FormatError] unable to load info file at line 1: \u0001\u001b"}';
  expect(parseRepositoryState(formatInfo(status))).toEqual({ state: 'locked' });
});

test.each([
  ['2.38', ['PGBACKREST_TOO_OLD', 'PGBACKREST_TOO_OLD']],
  ['2.45', ['ARCHIVE_OF_OTHER']],
])('the findings with pgBackRest %s and the stanza of another database', async (release, codes) => {
  const stdout = JSON.stringify({ answer: { release: `pgBackRest ${release}`, output: upgraded } });
  const hosts = { run: () => Promise.resolve({ code: 0, stdout, stderr: '' }) };
  const facts = await readBareFacts({ data: { state: 'ours', systemId: '5', version: 15, region: 'dc1' } });
  expect((await collectRepositoryFindings({ context, hosts }, facts)).map(({ code }) => code)).toEqual(codes);
});

test('releases are compared by all their numbers', () => {
  expect(['2.53', '2.53.1', '2.100'].map((one) => findNeededRelease(`pgBackRest ${one}`, 17))).toEqual([
    '2.53.1',
    undefined,
    undefined,
  ]);
});

test('a restore from a repository without the stanza is refused', async () => {
  const info = formatInfo('{"code":1,"message":"missing stanza path"}');
  const stdout = JSON.stringify({ answer: { release: 'pgBackRest 2.45', output: info } });
  const hosts = { run: () => Promise.resolve({ code: 0, stdout, stderr: '' }) };
  const findings = await collectRepositoryFindings({ context, hosts }, await readBareFacts());
  expect(findings).toMatchObject([{ code: 'BACKUP_MISSING' }]);
});

test('PostgreSQL 19 needs pgBackRest 2.59', () => expect(findNeededRelease('pgBackRest 2.58.0', 19)).toBe('2.59'));

test.each([
  ['2.45', { bucket: 'backups.example.com' }, { code: 'PGBACKREST_TOO_OLD', needed: '2.58' }],
  ['2.45', { endpoint: '192.0.2.7:9000' }, { code: 'PGBACKREST_TOO_OLD', needed: '2.53' }],
  ['2.58', { bucket: 'backups.example.com' }, { code: 'REPOSITORY_UNUSABLE' }],
])('an error of pgBackRest %s with %j names the needed release, if there is one', async (release, keys, finding) => {
  const stdout = JSON.stringify({ answer: { release: `pgBackRest ${release}`, output: 'ERROR: [032]: not valid' } });
  const hosts = { run: () => Promise.resolve({ code: 0, stdout, stderr: '' }) };
  const spec = aSpec({ backup: { repository: { ...repository, s3: { ...s3, ...keys } } } });
  const [first] = await collectRepositoryFindings({ context: { ...context, spec }, hosts }, await readBareFacts());
  expect(first).toMatchObject(finding);
});

test('the region global does not get the stanza that pgBackRest reserves', () =>
  expect(findRepository(aSpec({ region: 'global', backup: { repository } }))?.stanza).toBe('global-region'));
