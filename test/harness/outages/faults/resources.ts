// Connections that run out, processes that stop or die, and switches that an administrator has forgotten.
import { vipAddress } from '../../testbed/layout.ts';
import { appendLine, type Fault } from '../fault.ts';

/** Opens idle sessions, and takes each connection that becomes free. */
function takeConnections(name: string, login: string): Fault {
  return {
    name,
    places: ['primary'],
    cause: `rm -f /run/silence; mkfifo -m 666 /run/silence
      systemd-run --quiet --collect --unit=${name} --uid=postgres --setenv=PGPASSWORD="$password" sh -c "
        for n in $(seq -s ' ' "$(sql 'show max_connections')"); do
          while :; do $bin/psql -X ${login} vmdb_production <>/run/silence; sleep 3; done &
        done; wait"
      until journalctl --unit=${name} --since=-20s | grep -Eq 'too many clients|slots are reserved'; do sleep 2; done`,
    lasts: `systemctl is-active ${name}`,
    repair: `systemctl stop ${name}`,
    named: /max_connections|too many (clients|connections)|connection slots/i,
  };
}

export function stopProcess(name: string, pid: string): Pick<Fault, 'name' | 'cause' | 'lasts' | 'repair'> {
  return {
    name,
    cause: `${pid} >/run/${name}; kill -STOP "$(cat /run/${name})"`,
    lasts: `grep -q '^State:.T' "/proc/$(cat /run/${name})/status"`,
    repair: `kill -CONT "$(cat /run/${name})"`,
  };
}

export const resources: readonly Fault[] = [
  takeConnections('connections-taken', `-h ${vipAddress} -U cloudforms`),
  takeConnections('reserved-connections-taken', ''),
  { ...stopProcess('postmaster-stopped', 'postmaster'), places: ['primary', 'standby'], survived: 'without help' },
  { ...stopProcess('receiver-stopped', 'child walreceiver'), places: ['standby'], named: /WAL receiver/i },
  {
    ...stopProcess('replay-stopped', 'child startup'),
    places: ['standby'],
    named: /replay.*(stands|stall|not advance|no progress)/i,
  },
  { name: 'postmaster-killed', places: ['primary'], cause: 'kill -KILL "$(postmaster)"', survived: 'without help' },
  {
    name: 'corosync-killed',
    places: ['primary'],
    cause: 'systemctl kill --signal=KILL corosync',
    survived: 'without help',
  },
  { name: 'pacemaker-stopped', places: ['standby'], cause: 'systemctl stop --no-block pacemaker' },
  {
    name: 'watcher-stopped',
    places: ['all'],
    cause: 'systemctl stop cfha-watcher',
    lasts: '! systemctl is-active cfha-watcher',
    repair: 'systemctl start cfha-watcher',
    inPairs: 'first',
  },
  {
    name: 'replay-paused',
    places: ['standby'],
    cause: `sql 'select pg_wal_replay_pause()'`,
    lasts: `sql 'select pg_is_wal_replay_paused()' | grep -qx t`,
    repair: `sql 'select pg_wal_replay_resume()'`,
    inPairs: 'first',
  },
  {
    name: 'server-read-only',
    places: ['primary', 'standby'],
    ...appendLine('postgresql.auto.conf', 'default_transaction_read_only = on'),
    named: /default_transaction_read_only/,
    inPairs: 'first',
  },
  {
    name: 'database-read-only',
    places: ['region'],
    cause: `sql 'alter database vmdb_production set default_transaction_read_only = on'`,
    repair: `sql 'alter database vmdb_production reset default_transaction_read_only'`,
    named: /default_transaction_read_only/,
    inPairs: 'first',
  },
  {
    name: 'maintenance-forgotten',
    places: ['region'],
    cause: 'crm_attribute --name maintenance-mode --update true',
    lasts: 'crm_attribute --name maintenance-mode --query --quiet | grep -q true',
    inPairs: 'first',
  },
  {
    name: 'virtual-ip-banned',
    places: ['standby'],
    cause: 'pcs constraint location add no-address-here pgvip "$node" -INFINITY',
    lasts: 'cibadmin --query --scope constraints | grep -q no-address-here',
    repair: 'pcs constraint delete no-address-here',
    inPairs: 'first',
  },
];
