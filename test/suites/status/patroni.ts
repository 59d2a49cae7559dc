// Tools that were written for Patroni, unmodified: Debian's check_patroni, and the configuration of HAProxy in
// Patroni's repository.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { monitoredCase, type Monitored } from '../../harness/region/kinds/monitored.ts';
import { bin, shell } from '../../harness/region/words.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import { fetchPackages } from '../../harness/testbed/disks/packages.ts';
import { addressOf } from '../../harness/testbed/layout.ts';
import { must } from '../../harness/testbed/processes.ts';
import { untilFits } from '../../harness/waiting.ts';

/**
 * Debian has the plugin from release 13 on. The plugin is pure Python, so its files run on this machine. Returns their
 * directory.
 */
async function unpackPlugin({ testbed }: Monitored): Promise<string> {
  const modules = ['attr', 'click', 'nagiosplugin', 'requests'];
  installPackages(
    Object.fromEntries(modules.map((name) => [`python3-${name}`, `/usr/lib/python3/dist-packages/${name}`])),
  );
  const folder = join(testbed.layout.dir, 'check-patroni');
  await fetchPackages({ suite: 'trixie', names: ['check-patroni'], folder, status: '/var/lib/dpkg/status' });
  for (const name of readdirSync(folder).filter((one) => one.startsWith('check-patroni')))
    await must('dpkg-deb', ['-x', join(folder, name), folder]);
  return folder;
}

/** The check and its intervals are those of https://github.com/patroni/patroni/blob/master/haproxy.cfg */
const formatHaproxy = ({ nodes }: Monitored): string => `defaults
  mode tcp
  timeout client 30m
  timeout connect 4s
  timeout server 30m
  timeout check 5s
listen primary
  bind *:5000
  option httpchk
  http-check expect status 200
  default-server inter 3s fall 3 rise 2 on-marked-down shutdown-sessions
${nodes.map((node) => `  server ${node} ${addressOf(node)}:5432 maxconn 100 check port 8008\n`).join('')}`;

const services = [
  'cluster_has_leader',
  'cluster_has_replica -c 1:',
  'cluster_is_in_maintenance',
  'node_is_primary',
  'node_is_replica',
  'node_is_alive',
];

async function playFiveStates(region: Monitored): Promise<void> {
  const { primary, standby } = region;
  const folder = await unpackPlugin(region);
  const plugin = [
    'env',
    `PYTHONPATH=${folder}/usr/lib/python3/dist-packages`,
    `${folder}/usr/bin/check_patroni`,
    '-e',
    `http://${addressOf(primary)}:8008`,
  ];
  const passfile = region.file('patroni.pgpass', `*:*:*:*:${region.region.passwords.cloudforms.secret}\n`);
  const psql = [
    `${bin}/psql`,
    '-XAtwc',
    'select inet_server_addr()',
    `host=127.0.0.1 port=5000 user=cloudforms dbname=vmdb_production passfile=${passfile}`,
  ];
  region.background(['haproxy', '-db', '-f', region.file('patroni.cfg', formatHaproxy(region))]);
  // The command that leads to the state, the exit code of each service at the first primary, and the server behind
  // HAProxy.
  const states = [
    ['true', '000020', addressOf(primary)],
    ['cfha pause --for 30m --why test --yes', '002020', addressOf(primary)],
    ['cfha resume --yes; cfha switchover --yes', '000200', addressOf(standby)],
    [`cfha standby ${primary} --yes`, '020220', addressOf(standby)],
    ['pcs resource disable postgresql-clone', '220220', ''],
  ] as const;
  for (const [command, codes, server] of states) {
    await shell(region, primary, command);
    for (const [n, service] of services.entries())
      await untilFits(
        `${service} after ${command}`,
        () => region.on('admin', [...plugin, ...service.split(' ')]),
        ({ code }) => String(code) === codes[n],
      );
    await untilFits(
      `HAProxy after ${command}`,
      () => region.on('admin', psql),
      ({ stdout }) => stdout.trim() === server,
    );
  }
  await shell(region, primary, `pcs node unstandby ${primary}; pcs resource enable postgresql-clone`);
}

export const patroniCase = monitoredCase(
  'check_patroni and Patroni’s configuration of HAProxy are right in five states',
  playFiveStates,
);
