// The states that are provoked in a region, and what its monitoring must report of each. A state that is only an entry
// of the CIB belongs in test/unit/status/cib-states.test.ts.
import { getPath, untilGreen, untilStatus, type Monitored } from '../../harness/region/kinds/monitored.ts';
import { sqlOn } from '../../harness/region/several.ts';
import { waitForPrimary } from '../../harness/region/until.ts';
import { bin, data, pcs, shell, stopNode } from '../../harness/region/words.ts';
import type { Level } from '../../harness/suite/entry.ts';
import { switchAddress, vipAddress } from '../../harness/testbed/layout.ts';
import { untilFits } from '../../harness/waiting.ts';

type Act = (region: Monitored) => Promise<unknown>;

export type ProvokedState = Readonly<{
  name: string;
  /** The exit code of `cfha status`, and the code that status and diagnose report. */
  status: readonly [exit: 3 | 4, code: string];
  /** A service of `cfha check`, and its exit code. Missing if only the endpoints show the state. */
  check?: readonly [service: string, exit: number];
  /** Without the prefix Cfha. */
  alerts: readonly string[];
  /** The code of `cfha diagnose`, if it is another one. */
  diagnosis?: string;
  /** The node on which status and check run; by default the primary before the state. */
  on?: 'standby';
  mayFailOver?: true;
  provoke: readonly Act[];
  undo: readonly Act[];
  level?: Level;
}>;

type Role = 'primary' | 'standby';

/** `$standby` and `$primary` are the names of the nodes. */
const sh =
  (role: Role, script: string): Act =>
  (region) =>
    shell(region, region[role], `cd /; primary=${region.primary} standby=${region.standby}; ${script}`);
const sql =
  (role: Role, text: string): Act =>
  (region) =>
    sqlOn(region, region[role], text);
const set = (role: Role, ...settings: readonly string[]): Act =>
  sql(role, `${settings.map((one) => `alter system set ${one};`).join('')} select pg_reload_conf()`);
const reset = (role: Role): Act => sql(role, 'alter system reset all; select pg_reload_conf()');
const restart = sh('primary', 'cfha restart $primary --yes');
const cleanup = sh('primary', 'crm_resource --cleanup');
const pause = sh('primary', 'cfha pause --for 30m --why test --yes');
const resume = sh('primary', 'cfha resume --yes');
const reconnect = sql('primary', 'select pg_terminate_backend(pid) from pg_stat_replication');
const segments = (count: number): Act =>
  sql('primary', "select from pg_logical_emit_message(true, 'x', ''), pg_switch_wal(), pg_sleep(0.5);".repeat(count));
const createSlot = sql('primary', "select pg_create_physical_replication_slot('reports', true)");
const dropSlot = sql('primary', "select pg_drop_replication_slot('reports')");
const parameter =
  (text: string): Act =>
  (region) =>
    pcs(region, region.primary, 'resource', 'update', 'postgresql', text, '--wait=200');
const device = (name: string, value: string): Act => sh('primary', `crm_resource -r fencing -p ${name} -v '${value}'`);
const route = (role: Role, verb: string, address: string): Act => sh(role, `ip route ${verb} unreachable ${address}`);
const repeatProof = (['primary', 'standby'] as const).map((role) => sh(role, 'systemctl restart cfha-watcher'));
const disconnected = { status: [3, 'STANDBY_DISCONNECTED'], check: ['lag', 2] } as const;
const refuseRewinds = [parameter('rejoin=manual'), untilGreen];
const confirmLoss: readonly Act[] = [
  (region) => untilStatus(region, ({ code, discarded }) => code === 3 && (discarded ?? []).length > 0),
  sh('primary', 'cfha confirm-loss --yes'),
];

const ofServers: readonly ProvokedState[] = [
  {
    name: 'the standby is cut off from the primary: DISCONNECT',
    ...disconnected,
    alerts: ['StandbyNotStreaming', 'ProblemStandbyDisconnected'],
    provoke: [sh('standby', `iptables -I OUTPUT -d ${vipAddress} -m owner --uid-owner postgres -j REJECT`), reconnect],
    undo: [sh('standby', 'iptables -D OUTPUT 1')],
  },
  {
    name: 'a foreign line of pg_hba.conf rejects the standby',
    ...disconnected,
    alerts: ['StandbyNotStreaming'],
    diagnosis: 'REPLICATION_REFUSED',
    provoke: [
      sh('primary', `sed -i '1i host replication all all reject' ${data}/pg_hba.conf`),
      set('primary'),
      reconnect,
    ],
    undo: [sh('primary', `sed -i 1d ${data}/pg_hba.conf`), set('primary')],
  },
  {
    name: 'the primary is read-only',
    status: [4, 'PRIMARY_READ_ONLY'],
    check: ['writable', 2],
    alerts: ['ProblemPrimaryReadOnly'],
    provoke: [set('primary', 'default_transaction_read_only = on')],
    undo: [reset('primary')],
  },
  {
    name: 'a foreign line overrides a setting',
    status: [3, 'SETTINGS_DRIFT'],
    check: ['warnings', 1],
    alerts: ['SettingsDrift'],
    provoke: [set('primary', "wal_keep_size = '2GB'")],
    undo: [reset('primary')],
    level: 'full',
  },
  {
    name: 'the archive is full',
    status: [3, 'ARCHIVE_FAILING'],
    check: ['archive', 2],
    alerts: ['ArchiveFailing'],
    provoke: [set('primary', 'archive_mode = on', "archive_command = 'cp %p /dev/full'"), restart, segments(1)],
    undo: [reset('primary'), restart],
  },
  {
    name: 'the replay of the standby is paused',
    status: [3, 'STANDBY_HINDERED'],
    check: ['failover', 1],
    alerts: ['ProblemStandbyHindered', 'StandbyLagging'],
    provoke: [sql('standby', 'select pg_wal_replay_pause()'), segments(18)],
    undo: [sql('standby', 'select pg_wal_replay_resume()')],
  },
  {
    name: 'a slot is nearly lost',
    status: [3, 'SLOT_NEARLY_LOST'],
    check: ['warnings', 1],
    alerts: ['SlotNearlyLost'],
    provoke: [createSlot, set('primary', "max_slot_wal_keep_size = '400MB'", 'wal_keep_size = 0')],
    undo: [dropSlot, reset('primary')],
  },
  {
    name: 'a slot is lost',
    status: [3, 'SLOT_LOST'],
    check: ['warnings', 1],
    alerts: ['SlotLost'],
    provoke: [
      createSlot,
      set('primary', "max_slot_wal_keep_size = '96MB'", 'wal_keep_size = 0'),
      segments(9),
      sql('primary', 'checkpoint'),
      reset('primary'),
    ],
    undo: [dropSlot],
  },
  {
    name: 'slots have no limit',
    status: [3, 'SLOTS_UNLIMITED'],
    check: ['failover', 1],
    alerts: ['ProblemSlotsUnlimited'],
    provoke: [createSlot, set('primary', 'max_slot_wal_keep_size = -1')],
    undo: [dropSlot, reset('primary')],
  },
  {
    name: 'a feed is stopped',
    status: [3, 'FEED_STOPPED'],
    check: ['warnings', 1],
    alerts: ['FeedStopped'],
    provoke: [
      set('primary', 'wal_level = logical'),
      restart,
      sql('primary', "select pg_create_logical_replication_slot('reports', 'pgoutput')"),
    ],
    undo: [dropSlot, reset('primary'), restart],
  },
  {
    name: 'a certificate expires',
    status: [3, 'CERTIFICATE_EXPIRES'],
    check: ['certificate', 1],
    alerts: ['CertificateExpires'],
    provoke: [
      sh(
        'primary',
        `runuser -u postgres -- openssl req -x509 -nodes -days 20 -subj /CN=db -keyout ${data}/server.key -out ${data}/server.crt`,
      ),
      set('primary', 'ssl = on'),
    ],
    undo: [reset('primary')],
  },
  {
    name: 'the primary hangs',
    status: [4, 'SERVER_SILENT'],
    check: ['writable', 2],
    alerts: ['NotWritable', 'ServerSilent', 'ProblemServerSilent'],
    // The pause keeps the state: Pacemaker would end it by a failover.
    provoke: [pause, sh('primary', 'pkill -STOP -x postgres')],
    undo: [sh('primary', 'pkill -CONT -x postgres'), resume],
  },
  {
    name: 'the standby does not start',
    status: [3, 'SERVER_FAILED'],
    check: ['failures', 1],
    alerts: ['ProblemServerFailed'],
    provoke: [
      sh('primary', 'crm_resource -r postgresql --meta -p failure-timeout -v 900'),
      sh('standby', `echo 'port = none' >>${data}/postgresql.conf; pkill -QUIT -o -x postgres`),
    ],
    undo: [
      sh(
        'standby',
        `sed -i '/^port = none/d' ${data}/postgresql.conf; crm_resource -r postgresql --meta -p failure-timeout -v 60`,
      ),
      cleanup,
    ],
  },
];

const ofCluster: readonly ProvokedState[] = [
  {
    name: 'the endpoint is stopped',
    status: [3, 'ENDPOINT_SILENT'],
    alerts: ['EndpointSilent'],
    provoke: [sh('primary', 'systemctl stop cfha-serve')],
    undo: [sh('primary', 'systemctl start cfha-serve')],
  },
  {
    name: 'the cluster is stopped on a node',
    status: [3, 'NODE_OFFLINE'],
    check: ['failover', 1],
    alerts: ['ProblemNodeOffline', 'ClusterSilent'],
    provoke: [(region) => stopNode(region, region.primary, region.standby)],
    undo: [sh('standby', 'pcs cluster start')],
  },
  {
    name: 'both servers are down',
    status: [4, 'PRIMARY_MISSING'],
    check: ['writable', 2],
    alerts: ['NotWritable', 'ProblemPrimaryMissing'],
    provoke: [sh('primary', 'pcs resource disable postgresql-clone --wait=200')],
    undo: [sh('primary', 'pcs resource enable postgresql-clone')],
  },
  {
    name: 'the fence device has a wrong name of a machine',
    status: [3, 'FENCE_PROOF_FAILED'],
    check: ['fencing', 2],
    alerts: ['ProblemFenceProofFailed'],
    provoke: [device('pcmk_host_map', 'db1:dc1-db1-vm;db2:renamed')],
    undo: [device('pcmk_host_map', 'db1:dc1-db1-vm;db2:dc1-db2-vm')],
  },
  {
    name: 'the fence device refuses its user',
    status: [3, 'FENCE_DEVICE_FAILED'],
    check: ['fencing', 2],
    alerts: ['ProblemFenceDeviceFailed'],
    provoke: [device('username', 'former')],
    undo: [device('username', 'cfha'), sh('primary', 'crm_resource --wait'), cleanup],
  },
  {
    name: 'a fencing has failed',
    status: [3, 'FENCING_FAILED'],
    check: ['failover', 1],
    alerts: ['ProblemFencingFailed'],
    provoke: [
      route('primary', 'add', switchAddress),
      route('standby', 'add', switchAddress),
      sh('primary', '! stonith_admin --reboot $standby --timeout 20'),
    ],
    undo: [
      route('primary', 'del', switchAddress),
      route('standby', 'del', switchAddress),
      sh('primary', 'pcs stonith history cleanup'),
      cleanup,
      ...repeatProof,
    ],
  },
  {
    name: 'a rogue primary: the standby is promoted by hand',
    status: [3, 'PROMOTED_BY_HAND'],
    check: ['failover', 1],
    alerts: ['TwoPrimaries', 'ProblemPromotedByHand'],
    provoke: [
      pause,
      sql('standby', 'select pg_promote()'),
      (region) =>
        untilFits(
          '/primary refuses the rogue',
          () => getPath(region, region.standby, '/primary'),
          (text) => text.includes('PROMOTED_BY_HAND'),
        ),
    ],
    undo: [sh('standby', `runuser -u postgres -- ${bin}/pg_ctl -D ${data} stop`), resume, ...confirmLoss],
  },
  {
    name: 'a diverged former primary is locked',
    status: [3, 'FORMER_PRIMARY_LOCKED'],
    check: ['failover', 1],
    alerts: ['ProblemFormerPrimaryLocked'],
    on: 'standby',
    mayFailOver: true,
    provoke: [
      ...refuseRewinds,
      (region) => region.must(region.primary, ['cfha', 'switchover', '--to', region.primary, '--yes']),
      sh('primary', "pkill -STOP -f 'postgres: .*[w]alsender'"),
      sql('primary', 'create table only_here ()'),
      // Without its watcher, the node hands no WAL over.
      sh('primary', 'systemctl stop cfha-watcher; pkill -KILL -x postgres'),
      (region) => waitForPrimary(region, region.standby),
      sh('primary', 'systemctl start cfha-watcher'),
      cleanup,
      (region) => untilStatus(region, ({ problems }) => problems.some(({ code }) => code === 'FORMER_PRIMARY_LOCKED')),
    ],
    undo: [sh('standby', 'cfha rejoin $primary --accept-loss --yes'), ...confirmLoss, parameter('rejoin=rewind')],
  },
];

export const states = { server: ofServers, cluster: ofCluster };
