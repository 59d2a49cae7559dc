// The decisions of a monitor, with all their steps: what it corrects when every record is old.
import { describe, expect, it } from '@jest/globals';
import type { Decision } from '../../../../agent/decision.ts';
import {
  awaitMonitorSql,
  findMonitorSqlFailure,
  monitorPrimary,
  monitorSingleServer,
  monitorStandby,
  monitorStoppedServer,
} from '../../../../agent/rules/monitor.ts';
import { hasPromotedNode, type Snapshot } from '../../../../agent/snapshot.ts';
import { describeStep as inWords } from '../../../../agent/steps.ts';
import type { ClusterNode } from '../../../../lib/pacemaker/cib/state.ts';
import { aCall, aNode, anAnswer, aPrimary, aSnapshotOfEachState, history, streaming } from '../pretend-region.ts';

const promoted = { role: 'Promoted' } as const;
const probe = { OCF_RESKEY_CRM_meta_interval: '0' };
const checked = { check_wal_receiver: 'true' };
const old = {
  status: 'STOP',
  obstacle: 'old',
  promoting: 'yes',
  xlogLoc: 'old',
  history: 'old',
  lineage: 'old',
  receiverStatus: 'old',
} as const;
const leader = (values = {}) =>
  aNode('db1', { score: '1000', dataStatus: 'LATEST', status: 'PRI', timeline: history, ...values }, promoted);
const follower = aNode('db2', { dataStatus: 'STREAMING|ASYNC', status: 'HS:async', score: '100' });

function inRegion(
  state: keyof typeof aSnapshotOfEachState,
  nodes: readonly ClusterNode[],
  changes: Partial<Snapshot> = {},
): Snapshot {
  const cluster = { nodes: Object.fromEntries(nodes.map((node) => [node.name, node])), quorate: true, fencing: true };
  return { ...aSnapshotOfEachState[state], cluster, ...changes };
}

const summary = ({ steps, then, because }: Decision) => ({ steps: steps.map(inWords), then, code: because?.code });

describe('the monitor of a primary', () => {
  const parameters = { ...checked, replication_slot_name: 'ha', maximum_lag_on_failover: '1' };
  const watch = (
    nodes: readonly ClusterNode[],
    given: Record<string, string> = {},
    env: object = {},
    changes: Partial<Snapshot> = {},
  ) => summary(monitorPrimary(inRegion('primary', nodes, changes), aCall(given, { ...env })));

  it('writes nothing where all is recorded', () =>
    expect(watch([leader(), follower])).toEqual({ steps: [], then: 'promoted', code: undefined }));

  it('corrects every record, in this order', () => {
    expect(watch([leader({ ...old, dataStatus: 'DISCONNECT' }), aNode('db2')], parameters)).toEqual({
      steps: [
        'set receiverStatus of db1 to normal (master)',
        'set dataStatus of db1 to LATEST',
        'set status of db1 to PRI',
        'delete obstacle of db1',
        'delete promoting of db1',
        'set dataStatus of db2 to STREAMING|ASYNC',
        'set status of db2 to HS:async',
        'set primaryLsn of db2 to 0000000003000000',
        'create slot ha_db2',
      ],
      then: 'promoted',
      code: undefined,
    });
  });

  it('records its timeline before its standbys', () => {
    const found = watch([leader({ timeline: undefined }), aNode('db2')]);
    expect(found).toEqual({ steps: [`set timeline of db1 to ${history}`], then: 'look again', code: undefined });
  });

  it('elects a primary that a probe has found, but not with an administrator’s monitor_sql', () => {
    const nodes = [leader({ score: '100' }), follower];
    expect(watch(nodes, {}, probe).steps).toEqual(['set score of db1 to 1000']);
    expect(watch(nodes, { monitor_sql: 'select 2' }, probe).steps).toEqual([]);
    expect(watch(nodes).steps).toEqual([]);
  });

  it('takes over a primary in sync mode with the records of a promotion', () => {
    const nodes = [leader({ score: '100' }), aNode('db2', { dataStatus: 'STREAMING|SYNC', status: 'HS:sync' })];
    const sync = { rep_mode: 'sync' };
    expect(watch(nodes, sync, probe)).toEqual({
      steps: ['set promoting of db1 to yes', 'set dataStatus of db2 to DISCONNECT', 'set score of db1 to 1000'],
      then: 'look again',
      code: undefined,
    });
    expect(watch(nodes, { ...sync, monitor_sql: 'select 2' }, probe).steps).not.toContain(
      'set promoting of db1 to yes',
    );
    expect(watch(nodes, { ...sync, go_alone: 'unproven' }, probe).steps).not.toContain('set promoting of db1 to yes');
    expect(watch(nodes, sync).steps).not.toContain('set promoting of db1 to yes');
    expect(watch([leader(), ...nodes.slice(1)], sync, probe).steps).not.toContain('set promoting of db1 to yes');
  });

  it('stays promoted while the cluster cannot be read, but a probe fails', () => {
    const blind = { cluster: undefined, clusterFailure: 'no answer' };
    const found = (env = {}) => monitorPrimary(inRegion('primary', [], blind), aCall({}, env));
    const because = { code: 'CLUSTER_UNREADABLE', message: 'no answer' };
    expect([found(), found(probe)]).toEqual([
      { steps: [], then: 'promoted', because },
      { steps: [], then: 'generic', because },
    ]);
    const silent = monitorPrimary(inRegion('primary', [], { cluster: undefined }), aCall());
    expect(silent.because).toEqual({ code: 'CLUSTER_UNREADABLE', message: 'not queried' });
  });

  it('fails if monitor_sql fails', () => {
    const session = { answer: aPrimary(), monitorSqlFailure: 'no table' };
    expect(watch([leader(), follower], {}, {}, { session })).toEqual({
      steps: [],
      then: 'generic',
      code: 'MONITOR_SQL_FAILED',
    });
  });

  it('names the user who cannot see the standbys', () => {
    const session = { answer: aPrimary({ senders: [{ ...streaming, state: undefined }] }) };
    const because = (given = {}) =>
      monitorPrimary(inRegion('primary', [leader(), follower], { session }), aCall(given)).because;
    expect(because()).toEqual({ code: 'MONITOR_BLIND', user: 'postgres' });
    expect(because({ monitor_user: 'watcher', monitor_password: 'x' })).toEqual({
      code: 'MONITOR_BLIND',
      user: 'watcher',
    });
  });
});

describe('the monitor of a primary in sync mode', () => {
  const sync = { rep_mode: 'sync', tmpdir: '/t', config: '/c' };
  const current = aNode('db2', { dataStatus: 'STREAMING|SYNC', status: 'HS:sync', score: '100' });
  const watch = (changes: Partial<Snapshot>, db2 = current) =>
    monitorPrimary(inRegion('primary', [leader(), db2], changes), aCall(sync));
  const inSync = { ...streaming, syncState: 'SYNC' };
  const unread = { exit: 'promoted', because: { code: 'SYNC_NAMES_UNREAD', file: '/t/rep_mode.conf', config: '/c' } };

  it('loads names that the server does not have, and looks again a second later', () => {
    const decision = watch({ syncNames: ['db2'], session: { answer: aPrimary({ senders: [inSync] }) } });
    expect(summary(decision)).toEqual({
      steps: ['reload server', 'wait 1000 ms'],
      then: 'look again',
      code: undefined,
    });
    expect(decision.steps.at(-1)).toEqual({ do: 'wait', ms: 1000 });
    expect(decision.otherwise).toEqual(unread);
  });

  it('looks again after it has named a standby', () => {
    const decision = watch({ syncNames: [] });
    expect(summary(decision).steps.slice(-3)).toEqual(['write rep_mode.conf', 'reload server', 'wait 1000 ms']);
    expect(decision.otherwise).toEqual(unread);
  });

  it('names the place of a setting that outranks the names', () => {
    const settings = { synchronous_standby_names: { value: '*', file: '/auto', line: 3 } };
    const decision = watch({ syncNames: [], configured: { settings, limits: undefined } });
    expect(decision.otherwise?.because).toEqual({
      code: 'SETTINGS_OVERRULED',
      place: '/auto line 3',
      settings: 'synchronous_standby_names',
      effect: expect.stringContaining('"*"'),
    });
  });

  it('does not look again after it has removed the last name', () => {
    const out = aNode('db2', { dataStatus: 'DISCONNECT' }, { online: false, inMembership: false, expected: 'down' });
    const answer = aPrimary({ senders: [], synchronousStandbyNames: '"db2"' });
    expect(summary(watch({ syncNames: ['db2'], session: { answer } }, out))).toEqual({
      steps: ['write rep_mode.conf', 'reload server'],
      then: 'promoted',
      code: undefined,
    });
  });
});

describe('the monitor of a standby', () => {
  const watch = (
    nodes: readonly ClusterNode[],
    changes: Partial<Snapshot> = {},
    given: Record<string, string> = {},
    env: object = {},
  ) => summary(monitorStandby(inRegion('standby', nodes, changes), aCall(given, { ...env })));
  const primary = aNode('db2', { status: 'PRI', dataStatus: 'LATEST', timeline: history }, promoted);
  const standby = (values = {}) =>
    aNode('db1', { dataStatus: 'STREAMING|ASYNC', status: 'HS:async', score: '100', ...values });

  it('beside a primary deletes what it had published, and slots that it had', () => {
    const session = { answer: anAnswer({ physicalSlots: ['ha_db2'] }) };
    const given = { ...checked, replication_slot_name: 'ha' };
    expect(watch([standby({ ...old, status: 'HS:async' }), primary], { session }, given)).toEqual({
      steps: [
        'set receiverStatus of db1 to normal',
        'delete obstacle of db1',
        'delete xlogLoc of db1',
        'delete history of db1',
        'delete lineage of db1',
        'drop slot ha_db2',
      ],
      then: 'success',
      code: undefined,
    });
  });

  it('beside a primary that does not have it records that it is alone', () => {
    expect(watch([standby({ dataStatus: 'DISCONNECT' }), primary]).steps).toEqual(['set status of db1 to HS:alone']);
    expect(watch([standby(), primary]).steps).toEqual([]);
  });

  it('beside a primary on a later timeline without a record writes that record', () => {
    const session = { answer: anAnswer({ timeline: 2 }) };
    const later = '00000002-7000000000000000001';
    expect(watch([standby(), primary], { session }).steps).toEqual([`set timeline of db2 to ${later}`]);
  });

  it('fails with data of a rogue primary as soon as there is a primary to compare with', () => {
    expect(watch([standby({ obstacle: 'old' }), primary], { lock: true, rogueLock: true })).toEqual({
      steps: ['delete obstacle of db1'],
      then: 'generic',
      code: 'COMPARE_FIRST',
    });
  });

  it('without a primary takes part in an election, alone', () => {
    const session = { answer: anAnswer({ walReceiver: false }) };
    expect(watch([standby({ obstacle: 'old' }), aNode('db2')], { session }, checked)).toEqual({
      steps: [
        'set receiverStatus of db1 to ERROR',
        'delete obstacle of db1',
        'set status of db1 to HS:alone',
        'set xlogLoc of db1 to 0000000003000000',
        `set history of db1 to ${history}`,
        'write xlog_note.0',
      ],
      then: 'success',
      code: 'POSITIONS_CHANGED',
    });
  });

  it('without a primary records a promotion that only the data show', () => {
    const session = { answer: anAnswer({ walReceiver: false, timeline: 2 }) };
    const db2 = aNode('db2', { timeline: history });
    expect(watch([standby(), db2], { session, lock: true }).steps).toContain(
      'set timeline of db1 to 00000002-7000000000000000001',
    );
  });

  it('is banned by a probe', () => {
    expect(watch([standby(), primary], {}, {}, probe).steps).toEqual(['set score of db1 to -INFINITY']);
    const elected = watch(
      [standby()],
      { session: { answer: anAnswer({ walReceiver: false }) } },
      { election: 'published' },
      probe,
    );
    expect(elected.steps.slice(0, 2)).toEqual(['set score of db1 to -INFINITY', 'set status of db1 to HS:alone']);
  });

  it('writes nothing while the cluster cannot be read', () =>
    expect(watch([], { cluster: undefined })).toEqual({ steps: [], then: 'success', code: 'CLUSTER_UNREADABLE' }));
});

describe('the monitor of a single server', () => {
  const single = aCall({ rep_mode: 'slave', ...checked });
  const failing = { session: { answer: anAnswer(), monitorSqlFailure: 'no table' } };

  it('records the WAL receiver, and fails if monitor_sql fails', () => {
    expect(summary(monitorSingleServer(inRegion('standby', []), single))).toEqual({
      steps: ['set receiverStatus of db1 to normal'],
      then: 'success',
      code: undefined,
    });
    expect(summary(monitorSingleServer(inRegion('primary', []), single)).steps).toEqual([
      'set receiverStatus of db1 to ERROR',
    ]);
    expect(summary(monitorSingleServer(inRegion('standby', [], failing), single))).toEqual({
      steps: ['set receiverStatus of db1 to normal'],
      then: 'generic',
      code: 'MONITOR_SQL_FAILED',
    });
  });

  it('records nothing of the receiver without check_wal_receiver', () => {
    expect(summary(monitorSingleServer(inRegion('standby', []), aCall({ rep_mode: 'slave' }))).steps).toEqual([]);
    expect(summary(monitorStoppedServer(inRegion('stopped', []), single))).toEqual({
      steps: ['set receiverStatus of db1 to ERROR'],
      then: 'notRunning',
      code: undefined,
    });
  });

  it('waits for monitor_sql after a start, and then gives its message', () => {
    const late = { ...failing, remainingMs: 600 };
    expect(awaitMonitorSql(inRegion('standby', [], failing), single).then).toBe('look again');
    expect(awaitMonitorSql(inRegion('standby', [], late), single).because).toEqual({
      code: 'MONITOR_SQL_FAILED',
      message: 'no table',
    });
  });
});

it('a region has a primary if any node is promoted', () => {
  expect(hasPromotedNode(inRegion('standby', [aNode('db1'), aNode('db2', {}, promoted)]))).toBe(true);
  expect(hasPromotedNode(inRegion('standby', [aNode('db1')]))).toBe(false);
  expect(hasPromotedNode({ ...aSnapshotOfEachState.standby, cluster: undefined })).toBe(false);
});

it('finds no failure of monitor_sql where the server was not queried', () =>
  expect(findMonitorSqlFailure({ ...aSnapshotOfEachState.stopped, session: undefined })).toBeUndefined());
