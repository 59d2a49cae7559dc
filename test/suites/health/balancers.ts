// The configurations of `cfha lb`, read by the programs for which they are.
import { spawn, spawnSync } from 'node:child_process';
import { chownSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import pg from 'pg';
import { formatHaproxyConfiguration } from '../../../bootstrap/lb/haproxy.ts';
import { formatKeepalivedConfiguration } from '../../../bootstrap/lb/keepalived.ts';
import { formatPgbouncerConfiguration } from '../../../bootstrap/lb/pgbouncer.ts';
import { freePort, primary, type Site } from '../../harness/health/site.ts';
import type { Case } from '../../harness/suite/case.ts';
import { waitUntil } from '../../harness/waiting.ts';

const region = {
  name: 'dc1',
  vip: '10.77.0.100',
  port: 5432,
  healthPort: 8008,
  nodes: [
    { name: 'db1', address: '10.77.0.11' },
    { name: 'db2', address: 'fd00::12' },
  ],
  databases: ['vmdb_production'],
  appliances: ['10.0.0.21', '10.0.0.22'],
};

/** Runs a program in a network of its own: keepalived accepts only a device that exists, and no loopback device. */
const withDevice =
  'ip link add eth0 type veth peer name other; ip link set eth0 up; ip address add 10.0.0.9/24 dev eth0; exec "$@"';

export const balancerConfigurations: Case<Site> = {
  name: 'HAProxy and keepalived accept the configurations of cfha lb without a warning',
  level: 'full',
  play: ({ root }) => {
    const check = (text: string, program: string, ...args: readonly string[]): readonly string[] => {
      const file = join(root, `${basename(program)}.conf`);
      writeFileSync(file, text);
      const argv = ['--net', 'sh', '-euc', withDevice, 'sh', program, ...args, file];
      const { status, stdout, stderr } = spawnSync('unshare', argv, { encoding: 'utf8' });
      const said = `${stdout}${stderr}`.trim();
      return status === 0 && !/warning|unknown|error/i.test(said) ? [] : [`${program}: exit code ${status}\n${said}`];
    };
    const shared = (address: string) => formatKeepalivedConfiguration({ region: 'dc1', address, device: 'eth0' });
    return Promise.resolve([
      ...check(formatHaproxyConfiguration(region), '/usr/sbin/haproxy', '-c', '-f'),
      ...check(shared('10.0.0.50/24'), '/usr/sbin/keepalived', '--config-test', '--use-file'),
      ...check(shared('fd00::50/64'), '/usr/sbin/keepalived', '--config-test', '--use-file'),
    ]);
  },
};

export const throughPgbouncer: Case<Site> = {
  name: 'PgBouncer reaches a server with the configuration of cfha lb',
  level: 'full',
  play: async (site) => {
    const { instance } = await primary(site);
    const { uid, gid } = site.rig.owner;
    const [port, users] = [freePort(), join(site.root, 'users')];
    writeFileSync(users, '"postgres" ""\n');
    // The server of this test has a socket instead of an address, and no password.
    const text = formatPgbouncerConfiguration({ ...region, vip: instance.folder, databases: ['postgres'] })
      .replace('listen_port = 6432', `listen_port = ${port}\nunix_socket_dir =`)
      .replace('auth_type = scram-sha-256', 'auth_type = trust')
      .replace('/etc/pgbouncer/userlist.txt', users);
    const file = join(site.root, 'pgbouncer.ini');
    writeFileSync(file, text);
    for (const each of [file, users]) chownSync(each, uid, gid);
    site.others.push(spawn('/usr/sbin/pgbouncer', [file], { uid, gid, stdio: ['ignore', 'ignore', 'inherit'] }));
    await waitUntil('a query through PgBouncer has an answer', () => answersAt(port), 20);
  },
};

async function answersAt(port: number): Promise<boolean> {
  const client = new pg.Client({ host: '127.0.0.1', port, user: 'postgres', database: 'postgres' });
  client.on('error', () => undefined);
  try {
    await client.connect();
    const { rows } = await client.query<{ n: number }>('select 1 as n');
    return rows[0]?.n === 1;
  } catch {
    return false;
  } finally {
    await client.end().catch(() => undefined);
  }
}
