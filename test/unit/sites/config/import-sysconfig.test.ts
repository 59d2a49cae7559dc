import { expect, it } from '@jest/globals';
import { parse } from 'yaml';
import { formatImportedConfig, parseSysconfig } from '../../../../sites/config/import-sysconfig.ts';
import { pairSchema } from '../../../../sites/config/schema.ts';

const file = `# reference architecture, 5.1.2
PRIMARY_HOST=db1.example.com
STANDBY_HOST="db2.example.com"
PGSQL_SQL_USER='cloudforms'
PGSQL_SSH_USER=copier   # writes to /tmp
MAX_PRIMARY_FAILCOUNT=3
WAL_ARCHIVE_WRITE=/srv/wal-archive-write
WAL_ARCHIVE_READ=/srv/wal-archive-read
`;
const found = {
  addresses: { first: '10.1.0.1', second: '10.2.0.1' },
  programs: '/usr/lib/postgresql/15/bin',
  data: '/var/lib/postgresql/15/main',
  service: 'postgresql@15-main',
  home: '/var/lib/postgresql',
};

it('becomes a file that passes the checks', () => {
  const read = parseSysconfig(file);
  expect(read.problems).toEqual([]);
  const spec = pairSchema.parse(parse(formatImportedConfig(read, found)));
  expect(spec).toMatchObject({
    first: { host: 'db1.example.com', address: '10.1.0.1' },
    database: { user: 'cloudforms', passfile: '/var/lib/postgresql/.pgpass' },
    failover: { failures: 3, interval: 60 },
    archive: { write: '/srv/wal-archive-write', read: '/srv/wal-archive-read', days: 7 },
    ssh: { user: 'copier' },
  });
});

it('writes ? for an unknown value, and the checks refuse it', () => {
  const text = formatImportedConfig(parseSysconfig(file), {
    ...found,
    addresses: { first: undefined, second: '10.2.0.1' },
  });
  expect(pairSchema.safeParse(parse(text)).error?.issues.map(({ path }) => path.join('.'))).toEqual(['first.address']);
});

it.each([
  ['PRIMARY_HOST=$(hostname)', 'line 1 is not of the form NAME=value with literal text and known variables'],
  ['PRIMARY_HOST="$OTHER"', 'line 1 is not of the form NAME=value with literal text and known variables'],
  ['. /etc/other', 'line 1 is not of the form NAME=value with literal text and known variables'],
  ['COLOUR=red', 'line 1: COLOUR is not used by cfha'],
  ['', 'PRIMARY_HOST is missing'],
])('%s is said, and nothing is run', (line, problem) => {
  expect(parseSysconfig(line).problems).toContainEqual(expect.stringContaining(problem));
});

it.each([
  ['PGSQL_HOME=/pg\nWAL_ARCHIVE_WRITE=$PGSQL_HOME/wal', '', '/pg/wal'],
  ['BASE=/pg\nWAL_ARCHIVE_WRITE="${BASE}_1/wal" # here', '', '/pg_1/wal'],
  ["BASE=/pg\nWAL_ARCHIVE_WRITE='$BASE'", '', '$BASE'],
  ['WAL_ARCHIVE_WRITE=$BASE/wal', 'BASE=/pg\n. /etc/sysconfig/pgsql-replication', '/pg/wal'],
  ['BASE=/own', 'BASE=/pg\nsource /etc/sysconfig/pgsql-replication\nWAL_ARCHIVE_WRITE=$BASE/wal', '/own/wal'],
  ['WAL_ARCHIVE_WRITE=/own', 'WAL_ARCHIVE_WRITE=/pg\n. /etc/sysconfig/pgsql-replication', '/own'],
  ['', 'f() {\n  WAL_ARCHIVE_WRITE=/pg\n}', undefined],
  ['WAL_ARCHIVE_WRITE=$BASE/wal', '', undefined],
  ['BASE=/pg\nWAL_ARCHIVE_WRITE=${BASE:-/x}', '', undefined],
  ['WAL_ARCHIVE_WRITE="$(pwd)"', 'WAL_ARCHIVE_WRITE=/pg', undefined],
])('%j with the library %j has the archive %s', (text, library, archive) => {
  expect(parseSysconfig(text, library).values.WAL_ARCHIVE_WRITE).toBe(archive);
});

it('lets cfha open the port in the iptables rules of the reference', () => {
  const text = formatImportedConfig(parseSysconfig(file), { ...found, hasIptablesRules: true });
  expect(pairSchema.parse(parse(text)).gate.firewall).toBe('iptables');
});

it('quotes a line with its invisible characters, and without its password', () => {
  const problems = parseSysconfig('PRIMARY_HOST=a\u200B\nPGPASSWORD=canary$x').problems.join();
  expect(problems).toContain('a<U+200B>');
  expect(problems).not.toContain('canary');
});

it('writes ? for a count that is no number', () => {
  expect(formatImportedConfig(parseSysconfig('MAX_PRIMARY_FAILCOUNT=two'), found)).toContain('failures: "?"');
});
