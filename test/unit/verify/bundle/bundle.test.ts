import { spawnSync } from 'node:child_process';
import { describe, expect, it } from '@jest/globals';
import type { HistoryEntry } from '../../../../operate/history/entries.ts';
import { selectLogSpans } from '../../../../verify/bundle/contents.ts';
import { createBundleScript } from '../../../../verify/bundle/node-script.ts';
import { listConfiguredSecrets, parseSecretFile, redactSecrets } from '../../../../verify/bundle/secrets.ts';
import { formatTar } from '../../../../verify/bundle/tar.ts';
import { facts } from '../pretend-nodes.ts';

/** Lines of files and logs with a secret, `canary`, whose value cfha does not know. */
const planted = [
  'password = canary',
  "CONNECTION 'host=db1 password=a,canary;canary port=5432'",
  "+  /cib/configuration/resources/primitive[@id='f']/nvpair[@id='f-instance_attributes-password']:  @value=my canary",
  "primary_conninfo = 'host=db1 user=replicator password=canary port=5432'",
  `primary_conninfo = 'host=db1 password=''canary'' port=5432'`,
  "execute 'alter role app password ''my canary'''",
  "ALTER ROLE app PASSWORD 'canary';",
  "LOG: statement: create role app login password 'it''s canary'",
  '<nvpair id="fencing-attributes-passwd" name="passwd" value="canary &amp; canary"/>',
  '<nvpair id="x" name="login_password" value="canary"/>',
  '{"user":"app","password":"canary \\" canary","port":5432}',
  'psql postgresql://app:canary@db1/vmdb',
  'Authorization: Bearer canary',
  'fence_vmware_soap --password=canary --ip=10.0.0.1',
  'fence_vmware_soap --password canary --ip 10.0.0.1',
  'AWS_SECRET_ACCESS_KEY_TOKEN=canary',
  "archive_command = 'AWS_SECRET_ACCESS_KEY=canary wal-g wal-push %p'",
  ...['secret_key', 'community', 'apikey'].map((name) => `<nvpair id="x" name="${name}" value="canary"/>`),
  "ALTER ROLE app PASSWORD E'it\\'s canary';",
  'ALTER ROLE app PASSWORD $p$canary $$ canary$p$;',
  'witnesses: { secret: canary }',
  '-----BEGIN PRIVATE KEY-----\ncanary\ncanary\n-----END PRIVATE KEY-----',
  'rolpassword SCRAM-SHA-256$4096:canary==$canary=:canary=',
];

describe('a report', () => {
  it.each(planted)('has no secret of the form %j', (line) => {
    const text = redactSecrets(`before\n${line}\nafter`, []);
    expect(text).toContain('***');
    expect(text).not.toContain('canary');
    expect(text).toMatch(/^before\n[^]*\nafter$/);
  });

  it('has no known secret, wherever it occurs', () => {
    const known = [...parseSecretFile('# comment\n*:5432:*:replicator:co\\:lon\n'), ...parseSecretFile('fence me\n')];
    expect(known).toEqual(['co:lon', 'fence me']);
    expect(redactSecrets('argv co:lon, fence%20me', known)).toBe('argv ***, ***');
    expect(
      listConfiguredSecrets('<nvpair id="a" name="passwd" value="x&amp;1"/><nvpair name="ip" value="y"/>'),
    ).toEqual(['x&1']);
  });

  it.each([
    'password_encryption = scram-sha-256',
    'token: 3000',
    '<nvpair id="f" name="password_script" value="/etc/cfha/fencing-password"/>',
    'FATAL:  password authentication failed for user "replicator"',
    'host all all 10.0.0.0/8 scram-sha-256',
    "primary_conninfo = 'passfile=/var/lib/postgresql/.cfha/replication.pgpass'",
  ])('keeps %j', (line) => {
    expect(redactSecrets(line, [])).toBe(line);
  });

  it.each(['a.', '--', 'password '])('is not held up by a megabyte of %j in a log', (part) => {
    const text = part.repeat(1_000_000 / part.length);
    expect(redactSecrets(text, []) === text).toBe(true);
  });

  it('holds the files of a region and a node with the longest names', () => {
    const name = `cfha-report-${'r'.repeat(15)}-20261224T120000Z/${'n'.repeat(63)}/pacemaker-failure.log`;
    const input = formatTar([{ name, text: '' }], new Date(0));
    expect(spawnSync('tar', ['-tf', '-'], { input, encoding: 'utf8' }).stdout).toBe(`${name}\n`);
  });

  it('is an archive that tar reads', () => {
    const archive = formatTar(
      [
        { name: 'report/README.txt', text: 'naïve\n' },
        { name: 'report/empty', text: '' },
        { name: 'report/db1/log', text: 'x'.repeat(512) },
      ],
      new Date('2026-12-24T12:00:00Z'),
    );
    const tar = (...args: readonly string[]) =>
      spawnSync('tar', args, { input: archive, encoding: 'utf8', env: { ...process.env, TZ: 'UTC' } });
    expect(
      tar('-tvf', '-')
        .stdout.trim()
        .split('\n')
        .map((line) => line.replaceAll(/ +/g, ' ')),
    ).toEqual([
      '-rw------- 0/0 7 2026-12-24 12:00 report/README.txt',
      '-rw------- 0/0 0 2026-12-24 12:00 report/empty',
      '-rw------- 0/0 512 2026-12-24 12:00 report/db1/log',
    ]);
    expect(tar('-xOf', '-', 'report/README.txt')).toMatchObject({ stdout: 'naïve\n', stderr: '', status: 0 });
  });

  it('covers the last failure and the latest time', () => {
    const [minute, now] = [60_000, 100_000_000];
    const entry = { node: 'db2', cause: 'lost', by: 'Pacemaker', phases: [] } as const;
    const failover: HistoryEntry = { ...entry, kind: 'failover', atMs: 50_000_000 };
    const rejoin: HistoryEntry = { ...entry, kind: 'rejoin', atMs: 60_000_000 };
    expect(selectLogSpans([failover, rejoin], now)).toEqual({
      failure: { sinceMs: 50_000_000 - 10 * minute, untilMs: 50_000_000 + 10 * minute },
      now: { sinceMs: now - 30 * minute, untilMs: now },
    });
    expect(selectLogSpans([rejoin], now)).toEqual({ now: { sinceMs: now - 120 * minute, untilMs: now } });
    const script = createBundleScript(facts().cib, selectLogSpans([failover], now));
    expect(script).toContain("spans='failure:49400:50600 now:98200:100000'");
  });
});
