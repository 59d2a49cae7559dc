import { expect, it } from '@jest/globals';
import { pairSchema } from '../../../../sites/config/schema.ts';
import { findSettingProblems, type ScriptSettings } from '../../../../sites/migration/host-problems.ts';

const file = {
  first: { host: 'db1', address: '10.77.0.11' },
  second: { host: 'db2', address: '10.77.0.12' },
  database: { name: 'vmdb', user: 'app', passfile: '/pgpass' },
  postgres: { programs: '/bin', data: '/data', service: 'postgresql' },
  archive: { write: '/write', read: '/read' },
};
const settings: ScriptSettings = {
  values: { PRIMARY_HOST: 'DB1.example.com', STANDBY_HOST: 'db2', WAL_ARCHIVE_WRITE: '/write/' },
  maxAge: '7',
  archiveCommand: 'pgsql-primary-archive-wal %p %f',
  iptables: '-P INPUT ACCEPT',
};
const reject = '-A INPUT -j REJECT --reject-with icmp-host-prohibited';

it.each<[Partial<ScriptSettings>, object, string | undefined]>([
  [{}, {}, undefined],
  [{ values: { PRIMARY_HOST: 'db2' } }, {}, 'PRIMARY_HOST is db2, but first.host is db1'],
  [{ values: { WAL_ARCHIVE_READ: '/other' } }, {}, 'WAL_ARCHIVE_READ is /other, but archive.read is /read'],
  [{ maxAge: '30' }, {}, 'is 30, but archive.days is 7'],
  [{ values: {}, maxAge: undefined }, { archive: undefined }, 'archive_command needs the key archive'],
  [{ archiveCommand: '/opt/pgsql-primary-archive-wal %p %f' }, {}, 'archive_command runs /opt/'],
  [{ archiveCommand: '/sbin/pgsql-primary-archive-wal %p %f' }, {}, undefined],
  [{ archiveCommand: 'cp %p /write/%f' }, {}, undefined],
  [{ iptables: reject }, {}, 'iptables blocks port 5432'],
  [{ iptables: '-P INPUT DROP' }, {}, 'iptables blocks port 5432'],
  [{ iptables: reject }, { gate: { firewall: 'iptables' } }, undefined],
  [{ iptables: `-A INPUT -p tcp -m tcp --dport 5432 -j ACCEPT\n${reject}` }, {}, undefined],
])('%j with the keys %j: %s', (change, keys, problem) => {
  expect(findSettingProblems(pairSchema.parse({ ...file, ...keys }), { ...settings, ...change })).toEqual(
    problem === undefined ? [] : [expect.stringContaining(problem)],
  );
});
