// Lists the faults that a region can have. Each entry names the drills, checks and tests that cover the fault, or gives
// the reason why none does. docs/internals/faults.md is generated from this list.
/**
 * A drill, a static check or a test that covers a fault. `says`: text from the test's file that identifies the test.
 */
export type FaultCoverage =
  { readonly drill: string } | { readonly check: string } | { readonly test: string; readonly says: string };

export type Fault = {
  /** The number by which docs/internals/faults.md and other entries refer to the fault. */
  readonly n: number;
  readonly fault: string;
  /** The drills, checks and tests that cover the fault. A drill is a failure that `cfha verify` causes on purpose. */
  readonly answers: readonly FaultCoverage[];
  /** Why the fault is not covered, or only in part. */
  readonly without?: string;
};

const drill = (name: string): FaultCoverage => ({ drill: name });
const check = (code: string): FaultCoverage => ({ check: code });
const test = (file: string, says: string): FaultCoverage => ({ test: `test/${file}`, says });
const fault = (n: number, title: string, answers: readonly FaultCoverage[], without?: string): Fault => ({
  n,
  fault: title,
  answers,
  ...(without === undefined ? {} : { without }),
});

const simulationTest = (says: string): FaultCoverage => test('harness/simulation/schedule.ts', says);

const processFaults: readonly Fault[] = [
  fault(1, 'the primary’s postmaster is killed (SIGKILL)', [
    drill('crash'),
    test('harness/region/cases/survival.ts', 'postmaster is killed'),
    test('harness/endings/endings.ts', 'postmaster is killed'),
    test('suites/agent/incidents/cases/47-postmaster-killed.ts', 'reports it as not running'),
  ]),
  fault(2, 'the standby’s postmaster is killed', [
    simulationTest('postmaster killed'),
    test('suites/differential/scenarios/replication.ts', 'a standby is lost and comes back'),
  ]),
  fault(3, 'the postmaster is frozen (SIGSTOP)', [
    drill('freeze'),
    test('harness/endings/endings.ts', 'postmaster is frozen'),
  ]),
  fault(
    4,
    'WAL receiver or sender is killed',
    [test('harness/endings/endings.ts', 'the standby does not receive the end of the WAL')],
    'PostgreSQL restarts both within a second; the test freezes them',
  ),
  fault(5, 'a backend that waits in COMMIT is killed', [simulationTest('backend killed')]),
  fault(6, 'pg_ctl stop without the cluster', [drill('stop')]),
  fault(7, 'the standby is promoted without the cluster', [
    simulationTest('promoted by hand'),
    test('harness/postgres/random-history.ts', 'promote'),
    test('suites/agent/incidents/cases/02-promoted-by-hand.ts', 'pg_promote'),
  ]),
  fault(8, 'corosync is killed', [], 'same as faults 15 and 25 for the other node: the node is lost, and fenced'),
  fault(9, 'corosync is killed in a loop', [], 'same as fault 8; migration-threshold and fencing end the loop'),
  fault(10, 'pacemakerd is killed', [], 'its watcher restarts it; Pacemaker’s cts tests that (ComponentFail)'),
  fault(
    11,
    'each of Pacemaker’s daemons is killed',
    [],
    'Pacemaker’s cts tests that (ComponentFail); fault 14 covers the effect on the agent',
  ),
  fault(12, 'sbd is killed', [test('suites/machines/sbd.ts', 'sbd hangs')], 'the test stops sbd with a signal'),
  fault(13, 'the agent is killed during an action', [
    drill('agent'),
    simulationTest('agent killed'),
    test('harness/agent/interruption/interrupted.ts', 'kill'),
  ]),
  fault(14, 'the agent hangs until its timeout', [
    drill('freeze'),
    test('suites/differential/scenarios/safety.ts', 'stop of a frozen server'),
  ]),
];

const nodeFaults: readonly Fault[] = [
  fault(15, 'the primary loses its power', [
    drill('power'),
    test('harness/region/cases/survival.ts', 'the primary loses its power'),
  ]),
  fault(16, 'the standby loses its power', [
    drill('power'),
    test('harness/region/cases/survival.ts', 'the standby loses its power'),
  ]),
  fault(17, 'both nodes lose their power, and start one after the other', [
    drill('restart'),
    test('suites/sync/drills.ts', 'both plugs pulled'),
  ]),
  fault(18, 'kernel panic', [drill('panic'), test('suites/machines/sbd.ts', 'kernel panics')]),
  fault(19, 'a node is frozen, and continues after its resources have moved', [
    simulationTest('frozen'),
    test('suites/outages/cases/fencing/suspension.ts', 'a primary that its fencing has resumed'),
  ]),
  fault(20, 'orderly reboot', [drill('reboot'), test('harness/endings/endings.ts', 'both servers are rebooted')]),
  fault(21, 'node standby and unstandby', [
    drill('standby'),
    test('harness/endings/endings.ts', 'put into standby and back'),
  ]),
  fault(22, 'rolling restart, one by one', [
    drill('reboot'),
    test('harness/endings/endings.ts', 'restarted one by one'),
  ]),
  fault(
    23,
    'start with a stale CIB',
    [test('suites/sync/drills.ts', 'returns first'), simulationTest('full outage')],
    'Pacemaker chooses the CIB; the tests cover the agent’s reaction',
  ),
  fault(24, 'a node comes back with an empty or an older disk', [
    test('harness/endings/data.ts', 'data directory is emptied'),
    test('harness/endings/data.ts', 'another system'),
  ]),
];

const networkFaults: readonly Fault[] = [
  fault(25, 'the cluster’s link is cut, and the fence device is reachable', [
    drill('partition'),
    test('suites/sync/drills.ts', 'network cut, the standby is fenced'),
    check('LINK_DOWN'),
  ]),
  fault(26, 'only replication is cut', [simulationTest('replication cut'), check('SERVER_SILENT')]),
  fault(27, 'loss in one direction', [drill('partition')]),
  fault(
    28,
    '30 % loss, 200 ms delay, reordering',
    [],
    'the testbed’s kernel may lack netem; TCP and knet compensate up to their limits, and beyond them fault 25 applies',
  ),
  fault(
    29,
    'a link that flaps every 5 s',
    [test('suites/sync/drills.ts', 'healed before a node is fenced')],
    'one flap is tested; with permanent flapping, nodes are fenced',
  ),
  fault(
    30,
    'the primary’s client network is down, and the cluster’s is up',
    [check('VIP_ON_WRONG_DEVICE')],
    'bootstrap uses one network for both; an administrator can add an ethmonitor resource',
  ),
  fault(31, 'the fence device is unreachable', [
    drill('fence-unreachable'),
    drill('host'),
    test('suites/sync/drills.ts', 'the fence device is unreachable'),
    check('FENCE_PROOF_FAILED'),
  ]),
  fault(32, 'fencing succeeds slowly', [
    drill('fence-unreachable'),
    simulationTest('fencing late'),
    check('FENCING_GIVES_UP'),
  ]),
  fault(33, 'fencing reports success, and the node still runs', [drill('fence')]),
  fault(34, 'both nodes fence each other at once', [drill('partition'), check('FENCE_RACE')]),
  fault(35, 'two nodes have the virtual IP, or there is no gratuitous ARP', [drill('vip'), check('VIP_DUPLICATED')]),
  fault(36, 'DNS is down', [check('NAME_ELSEWHERE')], 'bootstrap writes names into /etc/hosts'),
  fault(37, 'an MTU black hole', [], 'needs a router between the nodes; knet determines the MTU itself'),
];

const storageFaults: readonly Fault[] = [
  fault(38, 'pg_wal is full on the primary', [
    drill('disk'),
    test('harness/endings/endings.ts', 'is full'),
    check('DISK_NEARLY_FULL'),
  ]),
  fault(39, 'the archive is full or unreachable', [
    drill('archive'),
    check('ARCHIVE_FAILING'),
    test('unit/agent/rules/settings/recovery-archive.test.ts', 'restarts a server without its archive'),
    test('suites/nfs/region.ts', 'promotes a standby whose NFS server hangs'),
  ]),
  fault(
    40,
    'the data disk is read-only, or has errors',
    [],
    'the testbed’s disks are overlays of one file system, so an error would affect its host',
  ),
  fault(41, 'fsync takes 5 s', [
    simulationTest('slow disk'),
    test('suites/outages/cases/hung-storage.ts', 'no failover for a slow disk'),
    test('suites/saturation/run.ts', 'the disk accepts no writes for 20 s'),
  ]),
  fault(42, 'the standby’s disk is full', [
    test('harness/endings/endings.ts', 'the disk of the ${which} is full'),
    check('DISK_NEARLY_FULL'),
  ]),
  fault(43, 'a corrupt page on the standby', [
    test('suites/maintenance/scan.ts', 'a changed byte in WAL, a table or an index'),
  ]),
  fault(44, 'a truncated WAL segment', [test('harness/postgres/random-history.ts', 'power cut')]),
  fault(45, 'WAL that a standby needs is missing', [
    drill('archive'),
    test('harness/endings/data.ts', 'down for longer than the primary retains WAL'),
    check('ARCHIVE_UNREADABLE'),
    check('WAL_NOT_KEPT'),
  ]),
  fault(46, 'PGSQL.lock is lost, stale, or cannot be written', [
    drill('restart'),
    test('unit/agent/rules/rejoin/former-primary.test.ts', 'lock'),
    check('FORMER_PRIMARY_LOCKED'),
  ]),
];

const loadFaults: readonly Fault[] = [
  fault(47, 'all processors are busy, and monitors take long', [
    drill('load'),
    test('suites/saturation/run.ts', 'keep both processors busy'),
  ]),
  fault(48, 'all connections are used', [test('suites/saturation/run.ts', 'all connections are taken')]),
  fault(49, 'the server is killed during a long DELETE', [
    test('suites/agent/incidents/cases/47-postmaster-killed.ts', 'whatever its children still do'),
  ]),
  fault(50, 'a shutdown waits for a WAL sender or a checkpoint', [
    test('harness/endings/endings.ts', 'the standby does not receive the end of the WAL'),
    simulationTest('slow checkpointer'),
  ]),
  fault(51, 'the replication login fails at the new primary', [check('REPLICATION_REFUSED')]),
  fault(52, 'a certificate has expired', [check('CERTIFICATE_EXPIRES')]),
  fault(53, 'a clock is an hour ahead', [check('CLOCKS_APART'), simulationTest('clock jumps')]),
  fault(54, 'a clock jumps back', [check('CLOCKS_APART'), simulationTest('clock jumps')]),
  fault(55, 'a name or an address has changed', [check('NAME_ELSEWHERE'), check('DRIFT')]),
  fault(56, 'a wrong or duplicate application_name', [
    drill('replication'),
    test('suites/differential/scenarios/replication.ts', 'whose name differs'),
    check('STANDBY_DISCONNECTED'),
  ]),
  fault(
    57,
    'a client sets synchronous_commit=off',
    [check('COMMITS_UNPROTECTED')],
    'a session is allowed to risk its own commits',
  ),
  fault(58, 'a slot is unused, and WAL grows', [
    check('SLOTS_UNUSED'),
    check('SLOTS_UNLIMITED'),
    check('SLOTS_UNUSED'),
  ]),
  fault(59, 'a slot is lost', [
    test('unit/agent/rules/sync/slots.test.ts', 'that is lost is recorded first'),
    test('unit/agent/rules/sync/slots.test.ts', 'that was dropped by hand'),
    test('harness/endings/data.ts', 'its slot may retain WAL'),
    check('SLOTS_UNUSED'),
  ]),
  fault(
    60,
    'a switchover while a base backup runs',
    [],
    'the backup fails when its source stops; cfha rejoin starts again',
  ),
  fault(61, 'an invalid setting is reloaded', [check('RESTART_PENDING')]),
  fault(62, 'a second failure during a rewind or a base backup', [
    test('suites/rejoin/run.ts', 'kill'),
    test('harness/endings/data.ts', 'loses its power during a base backup'),
    test('suites/failover/three/drills.ts', 'when the first is back'),
  ]),
];

const dataCentreFaults: readonly Fault[] = [
  fault(63, 'the link between data centres is cut, and both are up', [
    test('suites/sites/cases.ts', 'only the line between the sites cut'),
    test('suites/sites/reference/comparison.ts', 'the line between the sites cut'),
  ]),
  fault(64, 'data centre 1 is lost', [
    test('suites/sites/cases.ts', 'plug pulled'),
    test('suites/sites/cases.ts', 'isolated'),
  ]),
  fault(65, 'data centre 1 returns after the promotion', [
    test('suites/sites/cases.ts', 'plug pulled, and back'),
    test('suites/sites/faults.ts', 'both sites down, the second returns before the first'),
  ]),
  fault(66, 'the job is killed one failed check before it acts', [test('unit/sites/simulated-pair.ts', 'crash')]),
  fault(67, 'a firewall rule is lost by a reboot', [
    test('suites/sites/faults.ts', 'nft flush ruleset on the first site'),
    test('suites/sites/faults.ts', 'both sites down'),
  ]),
  fault(68, 'the archive’s transport fails in both directions', [
    test('suites/sites/faults.ts', 'the archive full for 10 s'),
    test('suites/sites/faults.ts', 'ssh refused'),
  ]),
  fault(69, 'clocks differ between data centres', [test('suites/sites/clocks.ts', 'clocks jump')]),
  fault(70, 'a region fails over without a synchronised slot', [
    test('suites/feed/failover.ts', 'the feed continues after a failover'),
    test('suites/feed/cases.ts', 'repair continues a feed that has lost its slot'),
  ]),
  fault(71, 'a row conflicts, and the apply worker stops', [
    test('suites/feed/cases.ts', 'skip shows the transaction that stops a feed'),
  ]),
  fault(72, 'schemas differ', [test('suites/feed/cases.ts', 'init --plan reports all problems at once')]),
  fault(
    73,
    'the global database is down for a day',
    [test('suites/feed/regions/events.ts', 'limit of WAL reached')],
    'the test lowers max_slot_wal_keep_size instead of waiting',
  ),
];

const environmentFaults: readonly Fault[] = [
  fault(74, 'a traffic manager sends HTTP/1.1 without a Host header, or an absolute URL', [
    test('suites/health/haproxy.ts', 'ver HTTP/1.1'),
    test('suites/agent/incidents/cases/18-health-requests.ts', 'without a Host header'),
  ]),
  fault(75, 'the nodes, or the data, have collations of another version of glibc or ICU', [
    check('COLLATIONS_DIFFER'),
    check('COLLATIONS_DIFFER'),
    check('COLLATION_CHANGED'),
    test(
      'suites/agent/incidents/cases/20-collations.ts',
      'a database has another version of its collation recorded than its server has',
    ),
  ]),
  fault(76, 'a tablespace is created in a directory that the standby does not have', [
    check('TABLESPACE_MISSING'),
    test('suites/agent/incidents/cases/21-tablespace.ts', 'the standby lacks'),
  ]),
  fault(77, 'another unit, a Debian cluster or cron starts PostgreSQL at boot', [
    check('STARTED_ELSEWHERE'),
    test('suites/verify/faults.ts', 'starts PostgreSQL at boot'),
    test('suites/agent/incidents/cases/29-versioned-units.ts', 'units of any name'),
  ]),
  fault(78, 'needrestart or unattended upgrades restart the cluster’s services', [
    check('AUTOMATIC_UPDATES'),
    check('AUTOMATIC_UPDATES'),
    test('suites/agent/incidents/cases/30-needrestart.ts', 'are found'),
  ]),
  fault(79, 'the standby is lost in maintenance mode, with synchronous replication', [
    check('MAINTENANCE'),
    test('suites/agent/incidents/cases/34-maintenance-sync.ts', 'maintenance mode'),
  ]),
  fault(80, 'data of PostgreSQL 12, whose programs lack options that the agent needs', [
    test('suites/agent/incidents/cases/35-postgresql-12.ts', 'PostgreSQL 12 is refused'),
    test('suites/differential/scenarios/replication.ts', 'data of PostgreSQL 12'),
  ]),
  fault(
    81,
    'the configuration is outside the data directory, a standby.signal remains, and a killed primary is rewound',
    [test('suites/agent/incidents/cases/37-configuration-outside.ts', 'rewound')],
  ),
  fault(82, 'quotes, backslashes and blanks in the replication user’s name and password', [
    test('suites/agent/incidents/cases/38-quoted-name.ts', 'scram-sha-256'),
  ]),
  fault(83, 'a standby has replayed more than the new primary had when it was promoted', [
    test('suites/agent/incidents/cases/40-restart-for-rewind.ts', 'ahead of the fork'),
    test('suites/agent/incidents/cases/40-ahead-standby-rewound.ts', 'a running standby is ahead'),
  ]),
  fault(84, 'the WAL that a rewind needs was removed', [
    test('suites/agent/incidents/cases/41-rewind-without-wal.ts', 'ends in a copy'),
  ]),
  fault(85, 'the tmpdir of rep_mode=slave is missing', [
    test('suites/agent/incidents/cases/46-slave-without-tmpdir.ts', 'tmpdir'),
  ]),
  fault(
    86,
    'another product’s failover monitor polls the servers',
    [],
    'switch it off: other-programs.md, Another monitor that fails over',
  ),
];

const directoryFaults: readonly Fault[] = [
  fault(87, 'node names result in invalid slot names, or in one slot name for two nodes', [
    test('suites/agent/incidents/cases/07-slot-names.ts', 'are refused by validation'),
  ]),
  fault(88, 'a slot cannot be created at a promotion', [
    test('suites/agent/incidents/cases/07-slot-names.ts', 'fails no promotion'),
  ]),
  fault(89, 'an administrator drops the slot of a stopped standby', [
    test('suites/agent/incidents/cases/08-slot-made-again.ts', 'is made again'),
  ]),
  fault(90, 'a program of archive_command is only in /usr/local/bin', [
    check('ENVIRONMENT_IGNORED'),
    test('suites/agent/incidents/cases/10-server-path.ts', 'PATH leads to'),
  ]),
  fault(91, 'two PostgreSQL resources have the same tmpdir', [
    check('CONFIGURATION_UNSAFE'),
    test('suites/agent/incidents/cases/13-one-tmpdir.ts', 'a second resource'),
  ]),
  fault(92, 'configuration, certificates and keys are in the data directory of a node that is rewound or cloned', [
    test('suites/agent/incidents/cases/14-own-files.ts', 'own after a'),
    test('suites/agent/incidents/cases/14-own-files.ts', 'may not write a file'),
  ]),
  fault(93, 'a former primary retains a logical slot as a standby', [
    check('SLOTS_UNUSED'),
    test('suites/agent/incidents/cases/15-logical-slots.ts', 'keeps a logical slot'),
  ]),
  fault(94, 'a logical slot must continue after a failover (PostgreSQL 17)', [
    test('suites/agent/incidents/cases/19-subscriber.ts', 'a subscriber continues'),
    test('suites/agent/incidents/cases/19-synchronised-slots.ts', 'what synchronised slots need'),
  ]),
  fault(95, 'a node needs a base backup, and its data directory or its pg_wal is a mount point', [
    check('CLONE_IMPOSSIBLE'),
    test('suites/agent/incidents/cases/23-place-of-a-copy.ts', 'a mount point in the data directory'),
  ]),
  fault(96, 'memory is full, and the kernel kills a process', [
    test('suites/agent/incidents/cases/31-oom-score.ts', 'protected from the OOM killer'),
  ]),
  fault(97, 'the service user is not a system user, and logs out', [
    check('SHARED_MEMORY_REMOVED'),
    test('suites/agent/incidents/cases/32-remove-ipc.ts', 'RemoveIPC'),
  ]),
  fault(98, 'a reboot removes the statistics directory (before PostgreSQL 15)', [
    test('suites/agent/incidents/cases/45-stats-directory.ts', 'stats_temp_directory'),
  ]),
];

const recoveryFaults: readonly Fault[] = [
  fault(99, 'the archive has the history of a foreign timeline', [
    test('suites/agent/incidents/cases/06-foreign-history.ts', 'foreign timeline in the archive'),
    test('unit/backup/wal/archive-contents/histories.test.ts', 'does not get a timeline'),
  ]),
  fault(100, 'restore_command hangs during a failover or a start', [
    test('suites/agent/incidents/cases/11-silent-archive.ts', 'holds up neither'),
    test('suites/agent/incidents/cases/11-archive-hangs.ts', 'plug is pulled'),
  ]),
  fault(101, 'each base backup fails at the same page or file', [
    test('suites/agent/incidents/cases/16-copy-that-fails.ts', 'fails in the same way'),
    test('unit/agent/records/failed-base-backup.test.ts', 'the third copy'),
  ]),
  fault(102, 'a frozen receiver or a slow archiver delays a shutdown', [
    test('suites/agent/incidents/cases/22-held-shutdown.ts', 'does not wait for'),
    test('suites/agent/incidents/cases/22-shutdown-waits.ts', 'is frozen'),
  ]),
  fault(
    103,
    'the archive’s file system has no hard links',
    [test('suites/agent/incidents/cases/36-no-hard-links.ts', 'hard link')],
    'tested with a failing system call, not with such a file system',
  ),
];

const primaryRoleFaults: readonly Fault[] = [
  fault(104, 'a program outside the cluster starts the former primary’s server at boot', [
    check('STARTED_ELSEWHERE'),
    simulationTest('power lost, started by a unit'),
    test('suites/agent/incidents/cases/01-server-runs-at-probe.ts', 'a unit starts the former primary’s server'),
  ]),
  fault(105, 'an old recovery target promotes the standby', [
    check('SETTINGS_OVERRULED'),
    test('suites/agent/incidents/cases/03-recovery-target.ts', 'is left in postgresql.auto.conf'),
    test('suites/agent/incidents/cases/03-target-outranked.ts', 'recovery_target_action promote'),
  ]),
  fault(106, 'all nodes have recorded each other as out of date', [
    test('suites/agent/incidents/cases/02-promoted-by-hand.ts', 'have disqualified each other'),
    test('unit/agent/rules/election/wal-completeness.test.ts', 'recorded as out'),
  ]),
  fault(107, 'a promotion fails after it has recorded the other nodes as out of date', [
    simulationTest('promotion fails'),
    test('suites/agent/incidents/cases/11-archive-hangs.ts', 'leaves the region electable'),
    test('unit/agent/rules/election/promotion-intent.test.ts', 'takes back'),
  ]),
  fault(108, 'the CIB still has a lost node’s LSN', [
    test('suites/agent/incidents/cases/17-lost-node.ts', 'does not outvote the survivors'),
  ]),
  fault(109, 'the cluster is stopped and started in maintenance mode, and the server keeps running', [
    test('suites/agent/incidents/cases/39-maintenance-restart.ts', 'is adopted without a gap'),
  ]),
];

const settingFaults: readonly Fault[] = [
  fault(110, 'postgresql.auto.conf or a later line overrides the agent’s settings', [
    check('SETTINGS_OVERRULED'),
    test('suites/agent/incidents/cases/12-settings-outranked.ts', 'alter system on a standby'),
    test('suites/differential/scenarios/settings.ts', 'D61'),
  ]),
  fault(111, 'a standby has lower limits than its primary', [
    check('SETTINGS_DIFFER'),
    test('suites/agent/incidents/cases/25-limits-below.ts', 'smaller limits'),
    test('suites/agent/incidents/cases/25-smaller-settings.ts', 'the standby is promoted'),
  ]),
  fault(112, 'replay is slow, paused, delayed, or blocked by a query when the standby must be promoted', [
    check('STANDBY_HINDERED'),
    test('suites/outages/cases/long-recovery.ts', 'promoted at the first attempt'),
    test('suites/agent/incidents/cases/24-replay-held-up.ts', 'conflicts with replay'),
  ]),
  fault(113, 'a database is created from the template to which the agent connects, while commits wait', [
    test('suites/agent/incidents/cases/04-template-locked.ts', 'when the standby is lost'),
    test('suites/agent/incidents/cases/04-create-database.ts', 'databases are created in sync mode'),
  ]),
  fault(114, 'a role or a database has other transaction defaults', [
    test('suites/agent/incidents/cases/05-default-transaction.ts', 'read-only and deferrable by default'),
    test('suites/agent/incidents/cases/05-serializable.ts', 'the standby is promoted'),
  ]),
  fault(115, 'the server’s messages are in another language', [
    test('suites/agent/incidents/cases/09-language.ts', 'are understood'),
  ]),
];

const toolFaults: readonly Fault[] = [
  fault(116, 'initdb of one release enables checksums, and that of another does not', [
    test('suites/agent/incidents/cases/42-checksums.ts', 'have checksums'),
  ]),
  fault(117, 'a load balancer checks with HEAD or OPTIONS', [
    test('suites/agent/incidents/cases/43-head-and-options.ts', 'HEAD and OPTIONS'),
  ]),
  fault(118, 'a rewind copies the replication slots of the primary', [
    test('suites/agent/incidents/cases/44-slots-and-rewind.ts', 'a rewound standby'),
  ]),
  fault(119, 'the status is read while commits wait', [
    test('suites/agent/incidents/cases/50-status-while-commits-wait.ts', 'while commits wait'),
  ]),
  fault(120, 'the status is read without a primary', [
    test('suites/agent/incidents/cases/51-status-without-primary.ts', 'without a primary'),
  ]),
  fault(121, 'a server has failed or is banned, and needs a remedy', [
    test('suites/agent/incidents/cases/52-advice-for-failures.ts', 'no remedy points to itself'),
  ]),
  fault(122, 'the CIB still shows a former primary as promoted', [
    test('suites/agent/incidents/cases/53-unstandby.ts', 'is not taken for promoted'),
  ]),
  fault(123, 'an administrator must choose between two histories', [
    test('suites/agent/incidents/cases/54-failover-comparison.ts', 'both sides of the choice'),
  ]),
  fault(124, 'two histories diverge on one timeline', [
    test('suites/agent/incidents/cases/55-false-figures.ts', 'diverge on one timeline'),
  ]),
  fault(125, 'crm_mon cuts off an exit reason', [
    test('suites/agent/incidents/cases/56-code-first.ts', 'the code comes first'),
  ]),
  fault(126, 'fencing is disabled with another spelling', [
    test('suites/agent/incidents/cases/57-values-of-pacemaker.ts', 'every value that Pacemaker takes'),
  ]),
  fault(127, 'an administrator checks whether a node can be promoted', [
    test('suites/agent/incidents/cases/58-explain.ts', 'would promote it'),
  ]),
  fault(128, 'configuration management replaces postgresql.conf', [
    test('suites/agent/incidents/cases/59-lost-includes.ts', 'loses its include lines'),
  ]),
  fault(129, 'a superuser’s job takes every connection of the standby', [
    test('suites/agent/incidents/cases/60-full-standby.ts', 'no free connection'),
  ]),
  fault(130, 'the synchronous standby could not serve the application', [
    test('suites/agent/incidents/cases/61-unfit-standby.ts', 'becomes unfit'),
  ]),
];

export const faultGroups = {
  Process: processFaults,
  Node: nodeFaults,
  Network: networkFaults,
  Storage: storageFaults,
  'Load and configuration': loadFaults,
  'Two data centres, and a global database': dataCentreFaults,
  'The server’s environment, and faults of other tools': environmentFaults,
  'Directories, environment and slots': directoryFaults,
  'Archive, base backup and recovery': recoveryFaults,
  'The role of the primary': primaryRoleFaults,
  'Settings and sessions': settingFaults,
  'Defaults of other programs, and the output of cfha': toolFaults,
};
