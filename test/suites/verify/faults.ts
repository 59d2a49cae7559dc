// Faults that are planted into a region, each with the check or drill that must find it. One fault of the CIB suffices
// here: the unit tests plant the others into a recorded CIB.
import type { Stage } from '../../harness/region/stage.ts';
import { shell } from '../../harness/region/words.ts';

export type Pair = Readonly<{ primary: string; standby: string }>;

export type PlantedFault = Readonly<{
  name: string;
  /** The check or drill that must find the fault. */
  found: Readonly<{ check: string } | { drill: string; says: RegExp }>;
  plant: (stage: Stage, pair: Pair) => Promise<unknown>;
  /** Removes the fault. Without it, the region is loaded again. */
  remove?: (stage: Stage, pair: Pair) => Promise<unknown>;
}>;

const settings = 'cd /; runuser -u postgres -- psql -XAtq postgres';
const device = '/usr/sbin/fence_vmware_soap';

/**
 * A fence agent that reports success and does nothing. The agent reads its options from standard input; the metadata
 * are requested by an argument.
 */
const uselessFenceAgent = `#!/bin/sh
[ $# -gt 0 ] && exec ${device}.real "$@"
options=$(cat)
case $options in *action=off*|*action=on*|*action=reboot*) exit 0 ;; esac
printf '%s\\n' "$options" | exec ${device}.real
`;

async function onBoth(stage: Stage, script: string): Promise<void> {
  for (const node of stage.nodes) await shell(stage, node, script);
}

const colocation = (role: string): string =>
  `cibadmin --modify --scope=constraints --xml-text='<rsc_colocation id="colocation-pgvip-postgresql-clone-INFINITY" with-rsc-role="${role}"/>'`;
const password = '/etc/cfha/fencing.password';
const passfile = '/var/lib/postgresql/.cfha/replication.pgpass';
const backUp = (file: string): string => `cp -p ${file} ${file}.right`;
const putBack = (file: string): string => `mv -f ${file}.right ${file}`;
const oldStart = '/usr/lib/postgresql/15/bin/pg_ctl start -w -D /var/lib/postgresql/15/main';
const archive = 'archive_mode = on|archive_command = cp %p /srv/archive/%f';

export const faults: readonly PlantedFault[] = [
  {
    name: 'the fence password is wrong',
    found: { check: 'FENCE_PROOF_FAILED' },
    plant: (stage) => onBoth(stage, `${backUp(password)}; echo wrong >${password}`),
    remove: (stage) => onBoth(stage, putBack(password)),
  },
  {
    name: 'the virtual IP is bound to the standby',
    found: { check: 'CONFIGURATION_UNSAFE' },
    plant: (stage, { primary }) => shell(stage, primary, colocation('Unpromoted')),
    remove: (stage, { primary }) => shell(stage, primary, colocation('Promoted')),
  },
  {
    name: 'a firewall blocks the standby’s port',
    found: { check: 'SERVER_SILENT' },
    plant: (stage, { standby }) =>
      shell(
        stage,
        standby,
        `nft add table inet planted; nft add chain inet planted in '{ type filter hook input priority 0; }'; nft add rule inet planted in tcp dport 5432 reject`,
      ),
    remove: (stage, { standby }) => shell(stage, standby, 'nft delete table inet planted'),
  },
  {
    name: 'the replication password is wrong on one node',
    found: { check: 'REPLICATION_REFUSED' },
    plant: (stage, { standby }) => shell(stage, standby, `${backUp(passfile)}; sed -i 's/:[^:]*$/:wrong/' ${passfile}`),
    remove: (stage, { standby }) => shell(stage, standby, putBack(passfile)),
  },
  {
    name: 'the virtual IP is on another network device',
    found: { check: 'VIP_ON_WRONG_DEVICE' },
    plant: (stage, { primary }) => shell(stage, primary, 'pcs resource update pgvip nic=lo cidr_netmask=32 --wait=60'),
    remove: (stage, { primary }) => shell(stage, primary, 'pcs resource update pgvip nic= cidr_netmask=24 --wait=60'),
  },
  {
    name: 'another systemd unit starts PostgreSQL at boot',
    found: { check: 'STARTED_ELSEWHERE' },
    plant: (stage, { standby }) =>
      shell(
        stage,
        standby,
        `printf '[Service]\\nType=forking\\nUser=postgres\\nExecStart=${oldStart}\\n[Install]\\nWantedBy=multi-user.target\\n' >/etc/systemd/system/pg-old.service; systemctl enable pg-old`,
      ),
    remove: (stage, { standby }) =>
      shell(stage, standby, 'systemctl disable pg-old; rm /etc/systemd/system/pg-old.service; systemctl daemon-reload'),
  },
  {
    name: 'a database was created with another version of the C library',
    found: { check: 'COLLATION_CHANGED' },
    plant: (stage, { primary }) =>
      shell(
        stage,
        primary,
        `${settings} -c "update pg_database set datcollversion = '2.28' where datname = 'postgres'"`,
      ),
    remove: (stage, { primary }) =>
      shell(stage, primary, `${settings} -c "update pg_database set datcollversion = null where datname = 'postgres'"`),
  },
  {
    name: 'the standby’s pg_hba.conf accepts md5 from other hosts',
    found: { check: 'ACCESS_WEAK' },
    plant: (stage, { standby }) =>
      shell(stage, standby, `echo 'host all all 192.0.2.0/24 md5' >>"$(${settings} -c 'show hba_file')"`),
    remove: (stage, { standby }) =>
      shell(stage, standby, `sed -i '/192[.]0[.]2[.]0/d' "$(${settings} -c 'show hba_file')"`),
  },
  {
    name: 'the standby’s pg_hba.conf has a line that prevents a start',
    found: { check: 'SETTINGS_UNFIT' },
    plant: (stage, { standby }) =>
      shell(stage, standby, `echo 'local all all pear' >>"$(${settings} -c 'show hba_file')"`),
    remove: (stage, { standby }) => shell(stage, standby, `sed -i '/ pear$/d' "$(${settings} -c 'show hba_file')"`),
  },
  {
    name: 'the standby replays nothing',
    found: { check: 'STANDBY_HINDERED' },
    plant: (stage, { standby }) => shell(stage, standby, `${settings} -c 'select pg_wal_replay_pause()'`),
    remove: (stage, { standby }) => shell(stage, standby, `${settings} -c 'select pg_wal_replay_resume()'`),
  },
  {
    name: 'the standby has another version of the agent',
    found: { check: 'VERSIONS_DIFFER' },
    plant: (stage, { standby }) =>
      shell(
        stage,
        standby,
        `${backUp('/usr/sbin/cfha')}; cp -p /usr/sbin/cfha /usr/sbin/cfha.new; echo >>/usr/sbin/cfha.new; mv -f /usr/sbin/cfha.new /usr/sbin/cfha`,
      ),
    remove: (stage, { standby }) => shell(stage, standby, putBack('/usr/sbin/cfha')),
  },
  {
    // All nodes of the testbed have one clock, so only the output of date is changed.
    name: 'the standby’s clock is off by a minute',
    found: { check: 'CLOCKS_APART' },
    plant: (stage, { standby }) =>
      shell(
        stage,
        standby,
        `printf '#!/bin/sh\\nexec /usr/bin/date -d "+1 minute" "$@"\\n' >/usr/sbin/date; chmod 755 /usr/sbin/date`,
      ),
    remove: (stage, { standby }) => shell(stage, standby, 'rm /usr/sbin/date'),
  },
  {
    name: 'the standby has a PGSQL.lock',
    found: { check: 'FORMER_PRIMARY_LOCKED' },
    plant: (stage, { standby }) => shell(stage, standby, 'touch /var/lib/postgresql/tmp/PGSQL.lock'),
    remove: (stage, { standby }) => shell(stage, standby, 'rm /var/lib/postgresql/tmp/PGSQL.lock'),
  },
  {
    name: 'the archive is a local directory on each node',
    found: { check: 'ARCHIVE_UNREADABLE' },
    plant: async (stage, { primary }) => {
      const all = archive.split('|').map((line) => line.replace(/ = (.*)/, " = '$1'"));
      await onBoth(
        stage,
        `install -d -o postgres /srv/archive; ${all.map((line) => `${settings} -c "alter system set ${line}"`).join('; ')}`,
      );
      await shell(
        stage,
        primary,
        `pcs resource disable postgresql-clone --wait=90; pcs resource update postgresql restore_command='cp /srv/archive/%f %p'; pcs resource enable postgresql-clone --wait=90`,
      );
    },
  },
  {
    name: 'the machines’ names are swapped in the fence device',
    found: { drill: 'fence', says: /the machines are swapped in pcmk_host_map/ },
    plant: (stage, { primary }) =>
      shell(stage, primary, 'pcs stonith update fencing pcmk_host_map="db1:dc1-db2-vm;db2:dc1-db1-vm"'),
    remove: (stage, { primary }) =>
      shell(stage, primary, 'pcs stonith update fencing pcmk_host_map="db1:dc1-db1-vm;db2:dc1-db2-vm"'),
  },
  {
    name: 'the fence device reports success and does nothing',
    found: { drill: 'fence', says: /the fence device reported success, but the machine is still off/ },
    plant: (stage) =>
      onBoth(
        stage,
        `mv ${device} ${device}.real; cat >${device} <<'LIAR'\n${uselessFenceAgent}LIAR\nchmod 755 ${device}`,
      ),
    remove: (stage) =>
      onBoth(
        stage,
        `[ ! -e ${device}.real ] || mv -f ${device}.real ${device}; crm_attribute --type=nodes --name=cfha-fenced-by-fencing --delete`,
      ),
  },
];

/** Archives a WAL segment on the primary alone. */
export const archiveSomething = `${settings} -c 'select pg_switch_wal()'; for n in $(seq 30); do [ -n "$(ls /srv/archive)" ] && exit 0; sleep 0.5; done; exit 1`;
