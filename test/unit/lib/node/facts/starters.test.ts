import { afterAll, expect, test } from '@jest/globals';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { localExec } from '../../../../../lib/host/processes/spawn.ts';
import {
  findUnitStarters,
  selectStartersForData,
  listDebianClusters,
  readBootStarters,
  readStarters,
  type DebianCluster,
} from '../../../../../lib/node/facts/starters.ts';

const root = mkdtempSync(`${tmpdir()}/starters-`);
afterAll(() => rmSync(root, { recursive: true }));

function write(file: string, text: string) {
  mkdirSync(dirname(root + file), { recursive: true });
  writeFileSync(root + file, text);
}

const data = '/var/lib/postgresql/15/main';

/** What `systemctl show` prints of a unit. */
const shown = (id: string, command: string, environment = ''): string =>
  `ExecStart={ path=${command.split(' ')[0] ?? ''} ; argv[]=${command} ; ignore_errors=no ; start_time=[n/a] ; stop_time=[n/a] ; pid=0 ; code=(null) ; status=0/0 }\n${environment === '' ? '' : `Environment=${environment}\n`}Id=${id}\n\n`;

const found = (units: string, ...clusters: readonly DebianCluster[]) =>
  selectStartersForData(findUnitStarters(units, clusters), data).map(({ what }) => what);

test.each([
  [
    'a unit with another name',
    shown(
      'pg-old.service',
      `/usr/lib/postgresql/15/bin/pg_ctl start -w -D ${data} -o "-c config_file=${data}/postgresql.conf"`,
    ),
  ],
  [
    'the unit of PGDG on EL',
    shown('postgresql-15.service', '/usr/pgsql-15/bin/postmaster -D ${PGDATA}', `PGDATA=${data}/`),
  ],
  ['a unit that names no data', shown('db.service', '/usr/bin/pg_ctl start')],
  ['a shell in between', shown('db.service', `/bin/sh -c "exec /usr/lib/postgresql/15/bin/postgres -D '${data}'"`)],
  ['an init script', shown('postgresql-15.service', '/etc/init.d/postgresql-15 start')],
  ['another cluster manager', shown('patroni.service', '/usr/bin/patroni /etc/patroni.yml')],
])('%s is found', (_, text) => expect(found(text)).toHaveLength(1));

test('an instance of Debian’s template is found by its cluster’s data, and the cluster by `auto`', () => {
  const unit = shown('postgresql@15-main.service', '/usr/bin/pg_ctlcluster --skip-systemctl-redirect 15-main start');
  expect(found(unit, { name: '15/main', start: 'manual', data })).toEqual(['postgresql@15-main.service']);
  expect(found(unit, { name: '15/main', start: 'auto', data })).toEqual([
    'postgresql@15-main.service',
    '/etc/postgresql/15/main/start.conf',
  ]);
  expect(found(unit, { name: '15/main', start: 'auto', data: '/srv/other' })).toEqual([]);
});

test.each([
  ['a server on other data', shown('other.service', '/usr/lib/postgresql/15/bin/postgres -D /srv/other')],
  ['an exporter', shown('exporter.service', '/usr/bin/postgres_exporter --web.listen-address=:9187')],
  [
    'cfha’s own',
    shown(
      'cfha-serve.service',
      '/usr/sbin/cfha serve --user postgres --socket /var/run/postgresql --database postgres',
    ),
  ],
  ['a pooler', shown('pgbouncer.service', '/usr/sbin/pgbouncer /etc/pgbouncer/pgbouncer.ini')],
  ['nothing', ''],
])('%s is none', (_, text) => expect(found(text)).toEqual([]));

test('Debian’s clusters are read with their default directory, and a named pipe is not opened', () => {
  write('/debian/15/main/start.conf', '# auto: at boot\nauto\n');
  execFileSync('mkfifo', [`${root}/debian/15/main/postgresql.conf`]);
  write('/debian/16/b/start.conf', 'manual\n');
  write('/debian/16/b/postgresql.conf', "data_directory = '/a'\nDATA_DIRECTORY '/srv/it''s here' # last\n");
  write('/debian/16/none/postgresql.conf', '');
  expect(listDebianClusters(`${root}/debian`)).toEqual([
    { name: '15/main', start: 'auto', data },
    { name: '16/b', start: 'manual', data: "/srv/it's here" },
  ]);
});

test('lines of cron and rc.local at boot are found', () => {
  write('/etc/cron.d/db', `0 * * * * postgres vacuumdb\n@reboot postgres pg_ctl -D ${data} start\n`);
  write('/etc/cron.d/other', '@reboot postgres pg_ctl -D /srv/other start\n');
  write('/etc/rc.local', '# pg_ctl start\npg_ctl start\n');
  expect(selectStartersForData(readBootStarters(root), data)).toEqual([
    { what: `${root}/etc/cron.d/db`, command: `@reboot postgres pg_ctl -D ${data} start`, data },
    { what: `${root}/etc/rc.local`, command: 'pg_ctl start' },
  ]);
});

test.each(['nobody', 'cfha-none'])('the reader runs where there is no systemd, for the user %s', async (user) => {
  expect(await readStarters(localExec, user)).toBeInstanceOf(Array);
});
