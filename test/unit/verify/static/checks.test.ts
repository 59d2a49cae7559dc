import { describe, expect, it, test } from '@jest/globals';
import { staticChecks, isFailedCheck, judgeStaticChecks } from '../../../../verify/static/checks.ts';
import type { NodeFacts, ServerFacts } from '../../../../verify/static/facts.ts';
import { formatChecks } from '../../../../verify/report/static-text.ts';
import { inCib } from '../broken-cibs.ts';
import { aNode, aPlatform, aServer, facts, healthyStatus, recorded } from '../pretend-nodes.ts';

/** Leaves out HOST_LOSS, which every region without a watchdog has: see sbd.test.ts. */
function broken(of = facts()): readonly string[] {
  return judgeStaticChecks(of)
    .filter(({ verdict, code }) => verdict === 'broken' && code !== 'HOST_LOSS')
    .map(({ code }) => code);
}

const two = (first: Partial<NodeFacts>, second: Partial<NodeFacts> = {}) => [aNode('db1', first), aNode('db2', second)];
const both = (server: Partial<ServerFacts>) =>
  two({ server: aServer(server) }, { server: aServer({ standby: true, streaming: true, ...server }) });
const setting = (name: string, value: string) => both({ settings: { ...aServer().settings, [name]: value } });
const no = (to: string) => [{ to, ok: false, says: 'connection refused' }];

/** Nodes that break the check. */
const onNodes: Readonly<Record<string, readonly NodeFacts[]>> = {
  FENCING_ANSWERS: two({ fencing: no('db2') }),
  QUORUM_TWO_NODES: two({ corosync: { 'runtime.votequorum.two_node': '0', 'runtime.votequorum.expected_votes': '2' } }),
  REMOVE_IPC: two({ ipc: { uid: 1001, systemUidMax: 999, removed: true } }),
  SERVER_ENVIRONMENT: two({ environmentFiles: ['/etc/postgresql/15/main/environment'] }),
  AGENT_ALIKE: two({ agent: 'b'.repeat(64) }),
  PACEMAKER_ALIKE: two({ versions: { pacemaker: '2.0.5' } }, { versions: { pacemaker: '2.1.5' } }),
  COROSYNC_ALIKE: two({ versions: { corosync: '3.0' } }, { versions: { corosync: '3.1' } }),
  POSTGRES_ALIKE: two({ versions: { postgres: '15.4' } }, { versions: { postgres: '15.5' } }),
  COROSYNC_CONF_ALIKE: two({ corosyncConf: { hash: 'd', text: '' } }),
  COROSYNC_RUNNING: two({ corosync: { 'runtime.config.totem.token': '1000' } }),
  COROSYNC_TOKEN: two({ corosync: { 'runtime.config.totem.token': '500' } }),
  COROSYNC_STALL: two({
    corosync: { ...aNode('db1').corosync, 'runtime.config.totem.interface.0.knet_ping_interval': '750' },
  }),
  COROSYNC_LINKS: two({ links: [{ to: '2', ok: false, says: 'disconnected' }] }),
  UNITS: two({ units: { 'postgresql.service': { active: false, enabled: true } } }),
  GLIBC_ALIKE: two({ platform: aPlatform({ libraries: { glibc: '2.31', ICU: '72' } }) }),
  ICU_ALIKE: two({ platform: aPlatform({ libraries: { glibc: '2.36', ICU: '67' } }) }),
  COLLATIONS: two({ platform: aPlatform({ collations: [{ database: 'vmdb', recorded: '2.28', actual: '2.36' }] }) }),
  TABLESPACES: two({}, { platform: aPlatform({ tablespaces: [{ directory: '/srv/ts', state: 'missing' }] }) }),
  OTHER_STARTERS: two({
    platform: aPlatform({ starters: [{ what: 'pg-old.service', command: 'pg_ctl start', data: undefined }] }),
  }),
  NETWORKD: two({ platform: aPlatform({ exclusiveNetworks: ['10-netplan-eth0.network'] }) }),
  JOURNAL_KEPT: two({ platform: aPlatform({ isJournalVolatile: true }) }),
  NEEDRESTART: two({ platform: aPlatform({ needrestart: { mode: 'i', units: ['corosync.service'] } }) }),
  UNATTENDED_UPGRADES: two({
    platform: aPlatform({ upgrades: { by: 'apt', except: ['postgresql', 'corosync$', '('] } }),
  }),
  CLOCKS: two({}, { clockMs: 60_000 }),
  CLOCKS_SYNCHRONISED: two({ synchronised: false }),
  NAMES: two({ names: { db1: ['127.0.1.1'], db2: ['10.77.0.12'] } }),
  VIP_ONCE: two({}, { addresses: [{ device: 'eth0', address: '10.77.0.100/24' }] }),
  VIP_DEVICE: two({
    addresses: [
      { device: 'eth0', address: '10.77.0.11/24' },
      { device: 'lo', address: '10.77.0.100/32' },
    ],
  }),
  LOCK: two({}, { lock: true }),
  WAL_LEVEL: setting('wal_level', 'minimal'),
  HOT_STANDBY: setting('hot_standby', 'off'),
  FSYNC: setting('fsync', 'off'),
  FULL_PAGE_WRITES: setting('full_page_writes', 'off'),
  WAL_SENDERS: setting('max_wal_senders', '2'),
  READ_ONLY: setting('default_transaction_read_only', 'on'),
  SYNCHRONOUS_COMMIT: setting('synchronous_commit', 'local'),
  APPLY_DELAY: setting('recovery_min_apply_delay', '60000'),
  REWINDABLE: both({ checksums: false, settings: { ...aServer().settings, wal_log_hints: 'off' } }),
  SLOTS_LIMITED: setting('max_slot_wal_keep_size', '-1'),
  SLOTS_ACTIVE: two({ server: aServer({ slots: [{ name: 'db2', active: false, walStatus: 'extended' }] }) }),
  SLOTS_OF_STANDBYS: two(
    {},
    {
      server: aServer({
        standby: true,
        streaming: true,
        slots: [{ name: 'app', active: false, walStatus: 'reserved', synced: false }],
      }),
    },
  ),
  WAL_KEPT: both({ slots: [], settings: { ...aServer().settings, wal_keep_size: '0', restore_command: '' } }),
  SETTINGS_ALIKE: two({ server: aServer({ settings: { ...aServer().settings, max_connections: '500' } }) }),
  SETTINGS_OUTRANKED: both({ outranking: ['primary_conninfo in /data/postgresql.auto.conf line 3'] }),
  SETTINGS_RUNNING: both({ pendingRestart: ['shared_buffers'] }),
  CONFIGURATION_LOADS: two({}, { configuration: { state: 'refused', because: 'could not load pg_hba.conf' } }),
  FEED_REPAIR: two({}, { feedService: { state: 'stopped', says: 'hangs' } }),
  POOLERS: two({ poolerObstacles: [] }, { poolerObstacles: ['shop at 192.0.2.9: admin_users lacks cfha'] }),
  HEALTH_ROLE: two({}, { healthUser: 'postgres' }),
  PASSWORD_METHODS: both({ passwords: { roles: ['app'], lines: [] } }),
  SAME_DATA: two({ server: aServer({ timeline: 2 }) }),
  SERVERS_ANSWER: two({}, { server: undefined }),
  PORTS_OPEN: two({ ports: no('db2') }),
  REPLICATION_LOGIN: two({}, { logins: no('db1') }),
  REPLAY: two({}, { server: aServer({ standby: true, streaming: true, replayPaused: true }) }),
  ARCHIVE_WORKS: two({ server: aServer({ archiver: { last: '', failed: 3, failing: true } }) }),
  ARCHIVE_READABLE: two({}, { restored: { to: '000000010000000000000003', ok: false, says: 'it is not there' } }),
  CERTIFICATES: two({ certificates: [{ file: 'server.crt', days: 3 }] }),
  DISKS: two({ disks: [{ what: 'WAL', freeBytes: 1e9, bytes: 100e9 }] }),
};

const reporting = (effect: string, answer: 'no' | 'unsure' | null, code = 'ANY') => {
  const findings = [{ code, node: null, answer, says: '', todo: '' }];
  return facts({
    nodes: two({ status: { ...healthyStatus, conditions: [{ name: '', effect, state: 'broken', findings }] } }),
  });
};

const others = {
  STATUS_WRITABLE: reporting('writing', 'no'),
  STATUS_FAILOVER: reporting('failover', 'no'),
  STATUS_RISKS: reporting('failover', 'unsure'),
  STATUS_WARNINGS: reporting('upkeep', null),
  RECOVERY_TIME: facts(
    { nodes: setting('max_wal_size', '4096') },
    recorded.replaceAll('type="cfpgsql"', 'type="pgsql"').replaceAll('provider="custom"', 'provider="heartbeat"'),
  ),
  NODES_ANSWER: facts({ silent: { db2: 'the connection was closed' } }),
  COPY_POSSIBLE: facts(
    { nodes: two({ copyObstacle: '/data/pg_wal is a link' }) },
    recorded.replace('name="rejoin" value="rewind"', 'name="rejoin" value="rewind,clone"'),
  ),
  DRIFT: facts({ drift: ['postgres/settings: db1: cfha.conf differs'] }),
};

describe('the static checks', () => {
  it('hold on a region of cfha bootstrap', () => {
    expect(
      judgeStaticChecks(facts())
        .filter(({ verdict }) => verdict !== 'held')
        .map(({ code, verdict, evidence }) => [code, verdict, evidence]),
    ).toEqual([['HOST_LOSS', 'broken', ['no: the region waits until an administrator runs cfha confirm-off']]]);
  });

  test.each(Object.entries(inCib))('%s finds a problem in a CIB alone', (code, [from, to]) => {
    const cib = recorded.replace(from, to);
    expect(cib).not.toBe(recorded);
    expect(broken(facts({}, cib))).toContain(code);
  });

  test.each(Object.entries(onNodes))('%s finds a problem on the nodes', (code, nodes) => {
    expect(broken(facts({ nodes }))).toContain(code);
  });

  test.each(Object.entries(others))('%s finds a problem', (code, of) => expect(broken(of)).toEqual([code]));

  it('take the timeout of an operation without one from op_defaults, unless these have a rule', () => {
    const withDefault = (timeout: string, rule = '') =>
      recorded
        .replace('name="start" interval="0s" timeout="60s"', 'name="start" interval="0s"')
        .replace(
          '</configuration>',
          `<op_defaults><meta_attributes id="d">${rule}<nvpair id="t" name="timeout" value="${timeout}"/></meta_attributes></op_defaults></configuration>`,
        );
    expect(broken(facts({}, withDefault('2min')))).toEqual([]);
    expect(broken(facts({}, withDefault('5s')))).toEqual(['OPERATION_TIMEOUTS']);
    expect(broken(facts({}, withDefault('2min', '<rule id="r"/>')))).toContain('OPERATION_TIMEOUTS');
  });

  it.each([
    ['CERTIFICATES', 'CERTIFICATE_EXPIRES'],
    ['DISKS', 'DISK_NEARLY_FULL'],
    ['DISKS', 'DISK_FULL'],
    ['REPLAY', 'REPLAY_SLOW'],
  ])('%s does not hold while the status reports %s', (check, code) =>
    expect(broken(reporting('upkeep', null, code))).toContain(check),
  );

  it('have no verdict on a disk that was not measured', () => {
    const checks = judgeStaticChecks(facts({ nodes: two({ disks: aNode('db1').disks.slice(0, 1) }) }));
    expect(checks.find(({ code }) => code === 'DISKS')?.verdict).toBe('unknown');
  });

  it('accept a long recovery with cfpgsql', () => {
    expect(broken(facts({ nodes: setting('max_wal_size', '4096') }))).toEqual([]);
  });

  it('judge an archive that archive_library writes', () => {
    const settings = { ...aServer().settings, archive_command: '', archive_library: 'basic_archive' };
    const stalled = { last: '', failed: 0, failing: false, stalledSeconds: 600 };
    expect(broken(facts({ nodes: both({ settings, archiver: stalled }) }))).toEqual(['ARCHIVE_WORKS']);
    const archiver = { last: '', failed: 3, failing: true };
    expect(broken(facts({ nodes: both({ settings, archiver }) }))).toEqual(['ARCHIVE_WORKS']);
    const server = aServer({ settings: { ...aServer().settings, archive_library: 'basic_archive' } });
    expect(broken(facts({ nodes: two({ server }) }))).toEqual(['SETTINGS_ALIKE']);
  });

  it('require wait_for_all for two nodes, which two_node implies unless it is disabled', () => {
    const corosync = { ...aNode('db1').corosync, 'quorum.wait_for_all': '0' };
    expect(broken(facts({ nodes: two({ corosync }) }))).toEqual(['QUORUM_TWO_NODES']);
  });

  it('all fail in a test, and have unique codes', () => {
    const provoked = [...Object.keys(inCib), ...Object.keys(onNodes), ...Object.keys(others), 'HOST_LOSS'];
    expect(provoked.toSorted()).toEqual(staticChecks.map(({ code }) => code).toSorted());
  });

  it('have no verdict without the facts that they need', () => {
    const judged = judgeStaticChecks(facts({ nodes: [], drift: undefined }));
    for (const { asks, verdict } of judged) expect(verdict === 'unknown').toBe(asks === 'nodes' || asks === 'region');
  });

  it('judge the configuration of a CIB without status', () => {
    const alone = recorded.replace(/<status>[^]*<\/status>/, '');
    expect(broken(facts({ nodes: [] }, alone))).toEqual([]);
  });

  it('do not change the exit code if they only advise', () => {
    const judged = judgeStaticChecks(facts({ nodes: onNodes['CLOCKS_SYNCHRONISED'] ?? [] }));
    expect(judged.filter(({ verdict }) => verdict === 'broken').map(({ code }) => code)).toEqual([
      'HOST_LOSS',
      'CLOCKS_SYNCHRONISED',
    ]);
    expect(judged.some(isFailedCheck)).toBe(false);
  });

  it.each(['PGPASSWORD=x cp', 'get --secret-key x', 'AWS_SECRET_ACCESS_KEY=x aws'])(
    'find a secret in restore_command %s',
    (command) => {
      const cib = recorded.replace(
        'name="pgport" value="5432"',
        `name="pgport" value="5432"/><nvpair id="rc" name="restore_command" value="${command}"`,
      );
      expect(broken(facts({}, cib))).toContain('PARAMETERS_SECRET');
    },
  );

  it.each(['cfha wal restore %f %p', 'get --password-file=/etc/x %f', 'cp /srv/secret /x', 'PGPASSFILE=/x cp'])(
    'find no secret in restore_command %s',
    (command) => {
      const cib = recorded.replace(
        'name="pgport" value="5432"',
        `name="pgport" value="5432"/><nvpair id="rc" name="restore_command" value="${command}"`,
      );
      expect(broken(facts({}, cib))).not.toContain('PARAMETERS_SECRET');
    },
  );

  it('name the setting that pauses the replay, and advise against resuming it', () => {
    const standby = aServer({ standby: true, streaming: true, replayPaused: true });
    const primary = aServer({ settings: { ...aServer().settings, max_connections: '300' } });
    const nodes = [aNode('db1', { server: primary }), aNode('db2', { server: standby })];
    const found = judgeStaticChecks(facts({ nodes })).find(({ code }) => code === 'REPLAY');
    expect(found?.evidence).toEqual(['db2: replay is paused, and max_connections is 100, but the primary has 300']);
    expect(found?.remedy).toContain('pg_wal_replay_resume() would stop the server');
  });

  it('accept the token timeout that corosync has raised for a third node', () => {
    const corosync = { ...aNode('db1').corosync, 'totem.token': '3000', 'runtime.config.totem.token': '3650' };
    expect(broken(facts({ nodes: two({ corosync }) }))).toEqual([]);
  });

  it('do not accept a virtual IP that runs nowhere, although there is no primary either', () => {
    const nothingRuns = recorded.replaceAll(/<lrm .*?<\/lrm>/gs, '');
    expect(broken(facts({}, nothingRuns))).toContain('VIP_PLACE');
  });

  it('name the node and the attribute in the command that removes an unused consent', () => {
    const cib = recorded.replace('name="master-postgresql" value="100"', 'name="postgresql-accept-loss" value="all"');
    expect(judgeStaticChecks(facts({}, cib)).find(({ code }) => code === 'WORDS_LEFT_OVER')?.remedy).toBe(
      'crm_attribute --node=db2 --name=postgresql-accept-loss --lifetime=reboot --delete',
    );
  });

  it('are printed with evidence, remedy and source if they fail', () => {
    const text = formatChecks(judgeStaticChecks(facts({}, recorded.replace('with-rsc-role="Promoted"', ''))), false);
    expect(text).toContain('FAIL VIP_COLOCATION (critical)');
    expect(text).toContain('found: the colocation is not with the promoted role');
    expect(text).toMatch(
      /remedy: pcs constraint delete \S+; pcs constraint colocation add pgvip with Promoted postgresql-clone/,
    );
    expect(text).toContain('source: CloudForms reference architecture');
  });
});

it.each([
  ['ffsplit', '1', false],
  ['lms', '0', false],
  ['lms', '1', true],
])('two nodes without a delay, with a quorum device (%s, wait_for_all %s): a race is %s', (algorithm, waits, races) => {
  const corosync = {
    'quorum.device.model': 'net',
    'quorum.device.net.algorithm': algorithm,
    'quorum.wait_for_all': waits,
  };
  const { cib, ...others } = facts();
  const properties = { ...cib.properties, 'priority-fencing-delay': '0s' };
  const found = broken({ ...others, cib: { ...cib, properties }, nodes: two({ corosync }, { corosync }) });
  expect(found.includes('FENCING_RACE')).toBe(races);
});

it('a delayed reader may still have the former password for replication', () => {
  const { cib, ...rest } = facts();
  const nodes = cib.view.nodes.map((node) => (node.name === 'db2' ? { ...node, reader: { delaySeconds: 60 } } : node));
  const found = broken({ ...rest, nodes: two({ logins: no('db2') }), cib: { ...cib, view: { ...cib.view, nodes } } });
  expect(found).not.toContain('REPLICATION_LOGIN');
});

it.each([
  [60, '500', []],
  [60, '50', ['SETTINGS_ALIKE', 'SETTINGS_RUNNING']],
  [0, '500', ['SETTINGS_ALIKE', 'SETTINGS_RUNNING']],
])('only a delayed reader may keep a limit that was lowered: %d s, %s connections', (delaySeconds, limit, codes) => {
  const { cib, ...rest } = facts();
  const nodes = cib.view.nodes.map((node) => (node.name === 'db2' ? { ...node, reader: { delaySeconds } } : node));
  const settings = { ...aServer().settings, max_connections: limit };
  const server = aServer({ standby: true, streaming: true, settings, pendingRestart: ['max_connections'] });
  const found = broken({ ...rest, nodes: two({}, { server }), cib: { ...cib, view: { ...cib.view, nodes } } });
  expect(found.filter((code) => code.startsWith('SETTINGS_'))).toEqual(codes);
});
