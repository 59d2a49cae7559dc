// What befalls pairs and triples in the replication modes, one scenario for each matter.
import {
  act,
  attribute,
  cannotAsk,
  configure,
  file,
  follow,
  join_,
  killServer,
  leave,
  lose,
  monitor,
  probe,
  sql,
  transition,
  vip,
  work,
  type Scenario,
  type Step,
} from '../../../harness/agent/scenario.ts';
import { pair } from '../../../harness/agent/scenarios/golden.ts';
import { attr, quick, rounds, three, triple } from '../../../harness/agent/scenarios/pairs.ts';

const lost = (mode: string): Scenario => ({
  name: `${mode}: a standby is lost and comes back`,
  parameters: pair(mode),
  steps: [
    ...quick('n2'),
    monitor('n1', { exit: 8 }),
    killServer('n2'),
    monitor('n1', { exit: 8 }),
    monitor('n1', { exit: 8 }),
    act('stop', 'n2', { exit: 0 }),
    ...transition('start', 'n2', { exit: 0 }),
    monitor('n2', { exit: 0 }),
    monitor('n1', { exit: 8 }),
    leave('n2'),
    monitor('n1', { exit: 8 }),
    join_('n2'),
    probe('n2', { exit: 7 }),
    ...transition('start', 'n2', { exit: 0 }),
    monitor('n1', { exit: 8 }),
  ],
});

const failover = (mode: string, more: Readonly<Record<string, string>>): Scenario => ({
  name: `${mode}: failover by election${Object.keys(more).length === 0 ? '' : `, ${Object.keys(more).join(', ')}`}`,
  parameters: pair(mode, more),
  steps: [
    ...quick('n2'),
    monitor('n1', { exit: 8 }),
    work('n1'),
    leave('n1'),
    vip(undefined),
    ...rounds(['n2'], 5),
    ...transition('promote', 'n2', { exit: 0 }),
    vip('n2'),
    monitor('n2', { exit: 8 }),
    join_('n1'),
    probe('n1', { exit: 7 }),
    ...transition('start', 'n1', { exit: 1, ...cannotAsk }),
    ...transition('stop', 'n1', { exit: 0 }),
    file('n1', 'tmp/PGSQL.lock', undefined),
    ...transition('start', 'n1', { exit: 0 }),
    monitor('n2', { exit: 8 }),
    monitor('n1', { exit: 0 }),
  ],
});

type Refused = Readonly<{ mode: string; deviation: string; env?: Readonly<Record<string, string>> }>;

/** The primary goes, in these steps: upstream promotes the standby, ours does not. */
const refused = (name: string, { mode, deviation, env = {} }: Refused, steps: readonly Step[]): Scenario => ({
  name: `${mode}: ${name}`,
  parameters: pair(mode),
  steps: [...quick('n2'), monitor('n1', { exit: 8 }), ...steps, act('promote', 'n2', { upstream: 0, ours: 1, env })],
  deviates: [{ id: deviation, where: /^promote on n2 · /, parts: true }],
});

const unproven = (mode: string, deviation: string): Scenario =>
  refused(
    'promotion while the old primary may live',
    { mode, deviation, env: { OCF_RESKEY_CRM_meta_timeout: '10000' } },
    [lose('n1'), vip(undefined)],
  );

const switchover = (mode: string): Scenario => ({
  name: `${mode}: switchover`,
  parameters: pair(mode),
  steps: [
    ...quick('n2'),
    monitor('n1', { exit: 8 }),
    work('n1'),
    ...transition('demote', 'n1', { exit: 0 }),
    ...transition('stop', 'n1', { exit: 0 }),
    ...transition('promote', 'n2', { exit: 0 }),
    vip('n2'),
    monitor('n2', { exit: 8 }),
    ...transition('start', 'n1', { exit: 1, ...cannotAsk }),
    ...transition('stop', 'n1', { exit: 0 }),
  ],
});

const matters: readonly Scenario[] = [
  {
    name: 'async: start of a former primary that has nothing of its own',
    parameters: pair('async'),
    steps: [
      ...quick('n2'),
      monitor('n1', { exit: 8 }),
      ...transition('demote', 'n1', { exit: 0 }),
      ...transition('stop', 'n1', { exit: 0 }),
      ...transition('promote', 'n2', { exit: 0 }),
      vip('n2'),
      act('start', 'n1', { upstream: 1, ours: 0, says: 'start with a lock' }),
    ],
    deviates: [{ id: 'D28', where: /^start with a lock · /, parts: true }],
  },
  {
    name: 'sync: contact to the standby is lost',
    parameters: pair('sync'),
    steps: [
      ...quick('n2'),
      monitor('n1', { exit: 8 }),
      lose('n2'),
      monitor('n1', { exit: 8 }),
      monitor('n1', { exit: 8 }),
    ],
    deviates: [
      { id: 'D25', where: /^monitor on n1 · writes$/, lines: /^n2 / },
      { id: 'D25', where: /^monitor on n1 · (attribute n2 |file n1\/tmp\/rep_mode\.conf|server n1 )/ },
    ],
  },
  unproven('sync', 'D26'),
  unproven('async', 'D29'),
  refused('promotion of a node that has not followed the last one', { mode: 'async', deviation: 'D27' }, [
    attribute('n1', attr('timeline'), '000000FF-1'),
    leave('n1'),
    vip(undefined),
  ]),
  refused('promotion of a node that is recorded as out', { mode: 'async', deviation: 'D33' }, [
    leave('n1'),
    vip(undefined),
    attribute('n2', attr('data-status'), 'DISCONNECT'),
  ]),
  {
    name: 'async: the position of a lost node is still published',
    parameters: pair('async'),
    steps: [
      ...quick('n2'),
      monitor('n1', { exit: 8 }),
      leave('n1'),
      vip(undefined),
      attribute('n1', attr('xlog-loc'), '00000000FFFFFFFF'),
      ...Array.from({ length: 4 }, () => monitor('n2', { exit: 0, says: 'monitor beside a lost position' })),
    ],
    deviates: [{ id: 'D63', where: /^monitor beside a lost position · /, parts: true }],
  },
  {
    name: 'async: a standby is promoted behind the cluster’s back',
    parameters: pair('async'),
    steps: [
      ...quick('n2'),
      monitor('n1', { exit: 8 }),
      sql('n2', 'select pg_promote()'),
      monitor('n2', { upstream: 8, ours: 1, says: 'monitor of a rogue primary' }),
    ],
    deviates: [{ id: 'D62', where: /^monitor of a rogue primary · /, parts: true }],
  },
  {
    name: 'sync: three nodes, the second standby takes over from the first',
    parameters: triple('sync'),
    nodes: three,
    steps: [
      ...quick('n2', 'n3'),
      monitor('n1', { exit: 8 }),
      killServer('n2'),
      monitor('n1', { exit: 8 }),
      monitor('n1', { exit: 8 }),
      act('stop', 'n2', { exit: 0 }),
      ...transition('start', 'n2', { exit: 0 }),
      monitor('n1', { exit: 8 }),
    ],
  },
  {
    name: 'async: three nodes, no standby is preferred',
    parameters: triple('async'),
    nodes: three,
    steps: [...quick('n2', 'n3'), monitor('n1', { exit: 8 }), monitor('n2', { exit: 0 }), monitor('n3', { exit: 0 })],
  },
  {
    name: 'async: promotion by a restart',
    parameters: pair('async', { restart_on_promote: 'true' }),
    steps: [
      ...quick('n2'),
      monitor('n1', { exit: 8 }),
      leave('n1'),
      vip(undefined),
      ...rounds(['n2'], 5),
      ...transition('promote', 'n2', { exit: 0 }),
      vip('n2'),
      monitor('n2', { exit: 8 }),
    ],
  },
  {
    name: 'async: the state of the WAL receiver is published',
    parameters: pair('async', { check_wal_receiver: 'true' }),
    steps: [
      probe('n1', { exit: 7, says: 'probe of a stopped server' }),
      act('stop', 'n1', { exit: 0 }),
      ...quick('n2'),
      monitor('n2', { exit: 0 }),
      killServer('n1'),
      monitor('n2', { exit: 0 }),
      monitor('n1', { exit: 7 }),
      ...transition('demote', 'n1', { exit: 0 }),
      ...transition('stop', 'n2', { exit: 0 }),
      ...transition('stop', 'n1', { exit: 0 }),
    ],
    deviates: [{ id: 'D24', where: /^probe of a stopped server · (writes|attribute n1 cfpgsql-receiver-status)/ }],
  },
  {
    name: 'async: demote of a primary with the state of the WAL receiver',
    parameters: pair('async', { check_wal_receiver: 'true' }),
    steps: [
      ...quick('n2'),
      monitor('n1', { exit: 8 }),
      ...transition('demote', 'n1', { exit: 0 }),
      act('stop', 'n1', { exit: 0 }),
    ],
  },
  {
    name: 'single: the state of the WAL receiver is published',
    parameters: { check_wal_receiver: 'true' },
    nodes: ['n1'],
    steps: [
      act('start', 'n1', { exit: 0 }),
      monitor('n1', { exit: 0 }),
      act('stop', 'n1', { exit: 0 }),
      act('stop', 'n1', { exit: 0 }),
    ],
  },
  {
    name: 'async: the lock is removed when no other node runs',
    parameters: pair('async'),
    steps: [
      ...quick(),
      ...transition('demote', 'n1', { exit: 0 }),
      ...transition('stop', 'n1', { exit: 0 }),
      ...transition('start', 'n1', { exit: 0 }),
      ...transition('promote', 'n1', { exit: 0 }),
      act('demote', 'n1', {
        exit: 0,
        env: { OCF_RESKEY_CRM_meta_notify_slave_uname: '' },
        says: 'demote with an empty list',
      }),
    ],
  },
  {
    name: 'async: all parameters of a standby',
    parameters: pair('async', {
      restore_command: 'cp /nowhere/%f %p',
      archive_cleanup_command: 'true %r',
      recovery_end_command: 'true',
      primary_conninfo_opt: 'keepalives_idle=60 keepalives_interval=5',
      repuser: 'postgres',
      start_opt: '-c log_connections=on',
      ctl_opt: '-s',
      monitor_sql: 'select 1',
    }),
    steps: [...quick('n2'), monitor('n2', { exit: 0 }), monitor('n1', { exit: 8 }), probe('n1', { exit: 8 })],
  },
  {
    name: 'async: an include line of sync is taken out, and put in again',
    parameters: pair('async'),
    steps: [
      ...transition('start', 'n1', { exit: 0, env: { OCF_RESKEY_rep_mode: 'sync' } }),
      ...transition('stop', 'n1', { exit: 0, env: { OCF_RESKEY_rep_mode: 'sync' } }),
      ...transition('start', 'n1', { exit: 0 }),
      ...transition('stop', 'n1', { exit: 0 }),
      ...transition('start', 'n1', { exit: 0, env: { OCF_RESKEY_rep_mode: 'sync' } }),
    ],
  },
  {
    name: 'async: a node whose data are recorded as diverged runs beside a primary',
    parameters: pair('async'),
    steps: [
      ...quick('n2'),
      attribute('n2', attr('data-status'), 'DISCONNECT'),
      attribute('n2', attr('status'), 'HS:async'),
      monitor('n2', { exit: 0 }),
      monitor('n1', { exit: 8 }),
    ],
  },
  {
    name: 'async: names with capitals, dots and dashes',
    parameters: pair('async', { node_list: 'DB-1.example DB-2.example', replication_slot_name: 's' }),
    nodes: ['db-1.example', 'db-2.example'],
    spelled: { 'db-1.example': 'DB-1.example', 'db-2.example': 'DB-2.example' },
    steps: [
      ...transition('start', 'db-1.example', { exit: 0 }),
      ...transition('promote', 'db-1.example', { exit: 0 }),
      vip('db-1.example'),
      ...transition('start', 'db-2.example', { exit: 0 }),
      monitor('db-1.example', { exit: 8 }),
      monitor('db-2.example', { exit: 0 }),
    ],
  },
  {
    name: 'async: a standby whose name differs where the node has a dot',
    parameters: pair('async', { node_list: 'n1 n.2' }),
    nodes: ['n1', 'n.2'],
    steps: [
      ...transition('start', 'n1', { exit: 0 }),
      ...transition('promote', 'n1', { exit: 0 }),
      vip('n1'),
      follow('n1', 'nx2'),
      monitor('n1', { exit: 8, says: 'monitor beside nx2' }),
    ],
    deviates: [{ id: 'D30', where: /^monitor beside nx2 · (writes|attribute n\.2 )/ }],
  },
  {
    name: 'sync: quorum commit set by hand',
    parameters: pair('sync'),
    steps: [
      ...quick('n2'),
      monitor('n1', { exit: 8 }),
      file('n1', 'tmp/rep_mode.conf', "synchronous_standby_names = 'ANY 1 (n2)'\n"),
      sql('n1', 'select pg_reload_conf()'),
      monitor('n1', { exit: 8, says: 'monitor with quorum commit' }),
    ],
    deviates: [{ id: 'D10', where: /^monitor with quorum commit · / }],
  },
  {
    name: 'async: values with quotes and backslashes',
    parameters: pair('async', { restore_command: "cp 'a b' %p", archive_cleanup_command: 'x\\y' }),
    steps: [act('start', 'n1', { upstream: 124, ours: 0, upstreamLimitMs: 6000, says: 'start with quotes' })],
    deviates: [{ id: 'D13', where: /^start with quotes · / }],
  },
  {
    name: 'async: data of PostgreSQL 12',
    parameters: pair('async'),
    steps: [
      file('n1', 'data/PG_VERSION', '12\n'),
      act('validate-all', 'n1', {
        upstream: 0,
        ours: 5,
        env: { OCF_CHECK_LEVEL: '10' },
        says: 'validation of version 12',
      }),
    ],
    deviates: [{ id: 'D39', where: /^validation of version 12 · / }],
  },
  {
    name: 'async: a promoted server that was killed is started again on the spot',
    parameters: pair('async'),
    steps: [
      ...quick(),
      killServer('n1'),
      monitor('n1', { exit: 7 }),
      ...transition('demote', 'n1', { exit: 0 }),
      ...transition('stop', 'n1', { exit: 0 }),
      ...transition('start', 'n1', { exit: 1, ...cannotAsk }),
    ],
  },
  {
    name: 'single: directories that start makes',
    parameters: { logfile: '@node/pg.log' },
    nodes: ['n1'],
    steps: [
      configure('n1', "#stats_temp_directory = '@node/stats'"),
      act('start', 'n1', { exit: 0 }),
      act('stop', 'n1', { exit: 0 }),
    ],
  },
];

export const replication: readonly Scenario[] = [
  lost('async'),
  lost('sync'),
  failover('async', {}),
  failover('sync', {}),
  failover('async', { restart_on_promote: 'true', replication_slot_name: 'slot' }),
  switchover('async'),
  switchover('sync'),
  ...matters,
];
