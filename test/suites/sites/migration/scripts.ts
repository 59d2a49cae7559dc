// A pair as chapter 5 of the reference leaves it: its scripts, cron jobs, rc.local lines and packet filter, in their
// places. The scripts are written for the testbed's PostgreSQL.
import {
  configText,
  data,
  put,
  service,
  sites,
  witnesses,
  type Pair,
  type SiteNode,
} from '../../../harness/sites/pair.ts';
import { waitUntil } from '../../../harness/waiting.ts';

export const promoteLog = '/var/log/reference-check-promote.log';
/** check-promote waits for this lock, so a test can hold a running script. */
export const scriptLock = '/run/reference.lock';

const script = (body: string): string => `#!/bin/bash\nset -eu\n. /usr/libexec/pgsql-replication.sh\n${body}\n`;

const programs: Readonly<Record<string, string>> = {
  '/usr/sbin/pgsql-primary-archive-wal': script('on $PRIMARY_HOST || exit 0\ncp "$1" "$WAL_ARCHIVE_WRITE/$2"'),
  '/usr/sbin/pgsql-primary-check-start': script(
    `on $PRIMARY_HOST\nanswers $STANDBY_HOST || systemctl start ${service}`,
  ),
  '/usr/sbin/pgsql-standby-check-access': script('on $STANDBY_HOST || exit 0\nis_standby || port -I'),
  '/usr/sbin/pgsql-standby-check-promote': script(`exec >>${promoteLog} 2>&1
on $STANDBY_HOST && is_standby || exit 0
flock ${scriptLock} true
count=$PGSQL_HOME/primary-failcount
if answers $PRIMARY_HOST; then echo up; rm -f $count; exit 0; fi
echo down | tee -a $count
[ $(wc -l <$count) -ge $MAX_PRIMARY_FAILCOUNT ] || exit 0
runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_ctl -D ${data} -W promote
port -I
rm $count`),
  // No case runs the three scripts of a failback: a migration only moves them.
  ...Object.fromEntries(
    ['primary-initialize', 'standby-initialize', 'standby-release'].map((name) => [
      `/usr/sbin/pgsql-${name}`,
      script(`echo ${name}`),
    ]),
  ),
  '/etc/cron.daily/pgsql-replication': script('MAX_AGE=7\nfind $WAL_ARCHIVE_WRITE -type f -mtime +$MAX_AGE -delete'),
  '/etc/rc.local': `#!/bin/sh -e
if [ -d /run ]; then
  /usr/sbin/pgsql-primary-check-start || true
fi
/usr/sbin/pgsql-standby-check-access >/dev/null 2>&1
touch /run/rc-local-ended
`,
};

const settings: Readonly<Record<string, string>> = {
  '/etc/sysconfig/pgsql-replication':
    'PRIMARY_HOST=db1\nSTANDBY_HOST=db2\nPGSQL_SQL_USER=cloudforms\nMAX_PRIMARY_FAILCOUNT=2\n',
  '/usr/libexec/pgsql-replication.sh': `PGSQL_HOME=/var/lib/postgresql
. /etc/sysconfig/pgsql-replication
WAL_ARCHIVE_WRITE=$PGSQL_HOME/archive
WAL_ARCHIVE_READ="\${WAL_ARCHIVE_WRITE}-of-other"
on() { [ "$HOSTNAME" = "$1" ]; }
is_standby() { [ -e ${data}/standby.signal ]; }
answers() { runuser -u postgres -- psql -h $1 -U $PGSQL_SQL_USER -w -c 'select 1' vmdb_production >/dev/null; }
port() { iptables $1 INPUT -p tcp --dport 5432 -j ACCEPT; }
`,
  '/etc/cron.d/pgsql-replication': '* * * * * root /usr/sbin/pgsql-standby-check-promote\n',
  '/etc/logrotate.d/pgsql-replication': '/var/log/pgsql-*.log {\n  weekly\n  rotate 4\n}\n',
  '/etc/postgresql/15/main/conf.d/reference.conf': `archive_command = '/usr/sbin/pgsql-primary-archive-wal %p %f'\n`,
};

/**
 * The testbed has no cron. This loop runs the jobs of /etc/cron.d each second, and skips the same names as Enterprise
 * Linux's cron.
 */
const cron = `cd /
while sleep 1; do
  for file in /etc/cron.d/*[!~]; do sed -n 's/^[*] [*] [*] [*] [*] root //p' "$file"; done | sh
done
`;

const formatPacketFilter = (node: SiteNode): string => `*filter
-A INPUT -m state --state ESTABLISHED,RELATED -j ACCEPT
-A INPUT -i lo -j ACCEPT
-A INPUT -p icmp -j ACCEPT
-A INPUT -p tcp -m multiport --dports 22,8008 -j ACCEPT
${node === 'db1' ? '-A INPUT -p tcp --dport 5432 -j ACCEPT\n' : ''}-A INPUT -j REJECT --reject-with icmp-host-prohibited
COMMIT
`;

const paths = [...Object.keys(programs), ...Object.keys(settings), '/etc/sysconfig/iptables'];

/** Turns cfha's pair into the reference's, without a trace of an epoch. Both servers continue. */
export async function layOutScripts(pair: Pair): Promise<void> {
  await replaceCfhaWithScripts(pair);
  for (const node of witnesses) await removeCfha(pair, node);
}

const removeCfha = (pair: Pair, node: string) =>
  pair.sh(node, 'cfha sites remove --yes; rm -f /var/lib/cfha/global*', { timeoutMs: 300_000 });

/** The part of `layOutScripts` that changes the sites. */
export async function replaceCfhaWithScripts(pair: Pair): Promise<void> {
  for (const node of ['db2', 'db1'] as const) {
    put(pair, { node, path: '/etc/sysconfig/iptables', text: formatPacketFilter(node) });
    await pair.sh(node, 'iptables-restore /etc/sysconfig/iptables');
    await removeCfha(pair, node);
  }
  for (const node of sites) {
    for (const [path, text] of Object.entries(programs)) put(pair, { node, path, text, mode: 0o755 });
    for (const [path, text] of Object.entries(settings)) put(pair, { node, path, text });
    await pair.sh(node, `systemctl reload ${pair.service}`);
  }
  await pair.sh('db2', `systemctl --quiet enable ${pair.service}`);
  put(pair, { node: 'db2', path: '/usr/local/lib/cron.sh', text: cron });
  await pair.sh('db2', 'systemd-run -q --collect --unit test-cron sh /usr/local/lib/cron.sh');
  await untilScriptsCheck(pair);
}

export async function countScriptChecks(pair: Pair): Promise<number> {
  return Number(await pair.sh('db2', `touch ${promoteLog}; wc -l <${promoteLog}`));
}

export async function untilScriptsCheck(pair: Pair): Promise<void> {
  const before = await countScriptChecks(pair);
  await waitUntil('cron runs check-promote', async () => (await countScriptChecks(pair)) > before, 180);
}

/**
 * Returns all that a migration may change on both sites: files with mode and content, units, packet filters and slots.
 */
export async function describeSites(pair: Pair): Promise<string> {
  const look = `for file in ${paths.map((path) => `${path}*`).join(' ')}; do stat -c '%N %a %U' $file; cksum <$file; done
    find /etc/systemd/system /etc/logrotate.d -name 'cfha-global*' | sort; iptables -S INPUT; nft list tables | grep cfha || true
    systemctl is-enabled ${pair.service} || true
    runuser -u postgres -- psql -XAtc 'select slot_name from pg_replication_slots'`;
  return (await Promise.all(sites.map((node) => pair.sh(node, look)))).join('\n');
}

/** Removes the reference's files, whether they are set aside or not. The links of cfha stay. */
export async function removeScripts(pair: Pair): Promise<void> {
  await pair.sh('db2', 'systemctl stop test-cron');
  for (const node of sites) {
    put(pair, { node, path: '/etc/cfha/global.yaml', text: configText(pair.options) });
    await pair.sh(
      node,
      `for file in ${paths.join(' ')}; do rm -f $file.before-cfha~; [ -L $file ] || rm -f $file; done
       iptables -F INPUT; systemctl try-reload-or-restart ${service}`,
    );
  }
}
