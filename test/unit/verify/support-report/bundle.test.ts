import { spawnSync } from 'node:child_process';
import { describe, expect, it } from '@jest/globals';
import { redactSecrets } from '../../../../lib/host/log.ts';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import { repositoryFiles } from '../../../../region/repository/repository.ts';
import type { HistoryEntry } from '../../../../status/history/entry.ts';
import { collectNodeFiles, selectLogSpans } from '../../../../verify/support-report/node-files.ts';
import { listConfiguredSecrets, parseSecretFile } from '../../../../verify/support-report/secrets.ts';
import { formatTar } from '../../../../verify/support-report/tar.ts';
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
  '<nvpair id="x" name="hexadecimal_kg" value="canary"/>',
  '<nvpair value="my canary" name="snmp_priv_passwd" id="x"/>',
  'crm_resource -r fencing --set-parameter password --parameter-value canary',
  'host all all all ldap ldapbindpasswd="my canary" ldapport=389',
  'host all all all ldap "ldapbindpasswd=my canary"',
  'host all all all radius radiussecrets="""my canary"",""canary"""',
  'Environment="PGPASSWORD=my canary"',
  'repo1-cipher-pass=my canary',
  '  key: canary',
  'db1:5432:*:replicator:my canary',
  'machine backup login app password canary',
  '<password>my canary</password>',
  "app.jwt_secret 'my canary'",
  "ssl_passphrase_command = 'echo canary'",
  'LOG:  parameter "app.signing_key" changed to "my canary"',
  "ALTER DATABASE app SET app.secret TO 'my canary'",
  "SET app.secret = E'my canary'",
  "ALTER ROLE app PASSWORD\n\tU&'my\n\tcanary'",
  "CREATE USER MAPPING FOR app SERVER s OPTIONS (user 'app', secret_key 'my canary')",
  "SELECT set_config('app.token', 'my canary', false)",
  "SELECT pgp_sym_encrypt(card, 'canary')",
  'password="a line that was cut, canary',
  "PGPASSWORD='it'\\''s my canary' psql",
  '-----BEGIN PGP PRIVATE KEY BLOCK-----\ncanary\n-----END PGP PRIVATE KEY BLOCK-----',
];

const commands = [
  'AZURE_STORAGE_KEY=canary wal-g wal-push %p',
  "env WALG_LIBSODIUM_KEY='my canary' wal-g wal-push %p",
  'env SSHPASS="my canary" MYSQL_PWD=canary SSE_KEY_BASE64=canary KEY=canary push',
  'env PGPASSWORD=a<canary>canary push',
  'az storage blob upload --connection-string "AccountName=a;AccountKey=canary=="',
  'az storage blob upload --account-key canary',
  'azcopy copy %p "https://store.example/wal/%f?sv=1&sig=canary"',
  'psql -d "host=db1 password=\'my canary\'"',
  "sshpass -p 'my canary' scp %p backup:",
  'sshpass -pcanary scp %p backup:',
  'curl -sSu app:canary -T %p ftp://backup/',
  'curl --user "app:my canary" -H "X-Auth-Key: canary" -T %p ftp://backup/',
  'curl -H "Authorization: AWS4-HMAC-SHA256 Scope=a, Proof=canary" https://store.example',
  'curl -T %p ftp://app:canary/canary@canary@backup/',
  'curl -T %p ftp://app@example.com:canary@backup/',
  'curl https://canary@store.example/',
  'curl https://hooks.example/services/T0/B0/canary',
  'curl https://ping.example/0a1b2c3d-canary-4e5f-6a7b8c9d',
  'ipmitool -H bmc -U admin -P canary -y canary power status',
  'fence_ipmilan -a bmc -p canary --hexadecimal-kg=canary',
  'snmpset -v3 -A canary -X canary pdu',
  'openssl enc -aes256 -k canary -in %p',
  'openssl enc -aes256 -pass pass:canary -in %p',
  'gpg --batch --passphrase "my canary" -c %p',
  'echo my canary | gpg --passphrase-fd 0 -c %p',
  'lftp -u app,canary backup',
  'smbclient //backup/wal -U app%canary',
  '7z a -pcanary %f.7z %p',
  'mc alias set store https://store.example app canary',
  'pgbackrest --repo1-azure-key=canary archive-push %p',
];

/** Returns a command as it appears in a log, in postgresql.conf, in the CIB and in JSON. */
const listAppearances = (command: string): readonly string[] => [
  `DETAIL:  The failed archive command was: ${command}`,
  `archive_command = '${command.replaceAll("'", "''")}'`,
  `archive_command = '${command.replaceAll("'", "\\'")}'`,
  `<nvpair name="restore_command" value="${command.replaceAll('&', '&amp;').replaceAll('"', '&quot;').replaceAll("'", '&apos;')}"/>`,
  JSON.stringify({ command }),
];

const echo: Exec = ({ argv }) => Promise.resolve({ code: 0, stdout: argv.join(' '), stderr: '' });

describe('a report', () => {
  it.each([...planted, ...commands.flatMap(listAppearances)])('has no secret of the form %j', (line) => {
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
    'pcs cluster config update totem token=3000',
    '    token_retransmits_before_loss_const: 10',
    "#ssl_passphrase_command = ''",
    "ssl_key_file = '/etc/ssl/private/db1.key'",
    '<lrm_rsc_op operation_key="vip_start_0" transition-key="3:1:0:5c1d" op-digest="ab12"/>',
    'Result of start operation for vip on db1: ok | call=5 key=vip_start_0 confirmed=true',
    "archive_command = 'mkdir -p /srv/wal && scp -P 22 %p backup:/srv/wal/%f'",
    'see https://www.postgresql.org/docs/current/runtime-config-replication.html',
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

  it.each([' ', '://a:', 'https://a/', 'a_key="\\', 'password $a', 'curl -', 'echo ', 'value="'])(
    'keeps the line before a megabyte of %j',
    (part) => expect(redactSecrets(`before\n${part.repeat(1_000_000 / part.length)}`, []).slice(0, 7)).toBe('before\n'),
  );

  it('has no secret after a word that is itself a known secret', () => {
    expect(redactSecrets('login with password=canary', ['password'])).toBe('login with ***=***');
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

  it('covers the last failure and the latest time', async () => {
    const [minute, now] = [60_000, 100_000_000];
    const entry = { node: 'db2', cause: 'lost', by: 'Pacemaker', phases: [] } as const;
    const failover: HistoryEntry = { ...entry, kind: 'failover', atMs: 50_000_000 };
    const rejoin: HistoryEntry = { ...entry, kind: 'rejoin', atMs: 60_000_000 };
    expect(selectLogSpans([failover, rejoin], now)).toEqual({
      failure: { sinceMs: 50_000_000 - 10 * minute, untilMs: 50_000_000 + 10 * minute },
      now: { sinceMs: now - 30 * minute, untilMs: now },
    });
    expect(selectLogSpans([rejoin], now)).toEqual({ now: { sinceMs: now - 120 * minute, untilMs: now } });
    const { files } = await collectNodeFiles(echo, facts().cib, selectLogSpans([failover], now));
    expect(files.filter(({ name }) => name.startsWith('journal-'))).toEqual([
      { name: 'journal-failure.log', text: expect.stringContaining('--since=@49400 --until=@50600') },
      { name: 'journal-now.log', text: expect.stringContaining('--since=@98200 --until=@100000') },
    ]);
  });

  it.each([
    ['before its secrets are read', 'pgbackrest', ['missing.txt']],
    ['later', 'explain', ['status.txt', 'status.json', 'missing.txt']],
  ])('has what is safe of a node that is lost %s', async (_, word, names) => {
    const lost = { code: 255, stdout: '', stderr: 'closed' };
    const exec: Exec = (command) => (command.argv.join().includes(word) ? Promise.resolve(lost) : echo(command));
    const { files } = await collectNodeFiles(exec, facts().cib, {});
    expect(files.map(({ name }) => name)).toEqual(names);
  });

  it('knows the secrets of a node’s files', async () => {
    const outputs = new Map([
      ['/etc/cfha', 'fencing-password\nregion.yaml\n'],
      ['/etc/cfha/fencing-password', 'one\n'],
      ['/etc/cfha/region.yaml', 'none\n'],
      ['postgres', 'postgres:x:26:26::/home/pg:/bin/sh\n'],
      ['/home/pg/.pgpass', '*:*:*:a:two\n'],
      [repositoryFiles.config, 'repo1-path=/a\nrepo1-cipher-pass=three\nrepo1-s3-key-secret=four\n'],
    ]);
    const exec: Exec = ({ argv }) =>
      Promise.resolve({ code: 0, stdout: outputs.get(argv.at(-1) ?? '') ?? '', stderr: '' });
    expect((await collectNodeFiles(exec, facts().cib, {})).secrets).toEqual(['one', 'two', 'three', 'four']);
  });
});
