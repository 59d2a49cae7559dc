// The decisions of a start, with all their steps.
import { describe, expect, it } from '@jest/globals';
import type { Decision } from '../../../../agent/decision.ts';
import {
  finishSingleStart,
  finishStandbyStart,
  startSingleServer,
  startStandby,
} from '../../../../agent/rules/start.ts';
import { formatLogicalWaitConf } from '../../../../agent/rules/sync/logical-wait.ts';
import type { Snapshot } from '../../../../agent/snapshot.ts';
import type { ClusterNode } from '../../../../lib/pacemaker/cib/state.ts';
import { describeStep as inWords } from '../../../../agent/steps.ts';
import { aCall, aNode, anAnswer, aSnapshotOfEachState, history, sameHistory } from '../pretend-region.ts';

const old = { score: '1000', baseline: 'old', xlogLoc: 'old', lineage: 'old', status: 'PRI' } as const;

function found(
  state: 'standby' | 'stopped',
  changes: Partial<Snapshot> = {},
  values: Parameters<typeof aNode>[1] = {},
  peer: ClusterNode = aNode('db2'),
): Snapshot {
  const nodes = { db1: aNode('db1', values), db2: peer };
  return { ...aSnapshotOfEachState[state], cluster: { nodes, quorate: true, fencing: true }, ...changes };
}

const summary = ({ steps, then, because }: Decision) => ({ steps: steps.map(inWords), then, code: because?.code });
const promoted = aNode('db2', { timeline: history }, { role: 'Promoted' });

describe('the start of a standby', () => {
  const start = (given: Record<string, string> = {}, changes: Partial<Snapshot> = {}, peer = aNode('db2')) =>
    summary(startStandby(found('stopped', { notes: ['a'], ...changes }, old, peer), aCall(given)));
  const prepared = [
    'make directories',
    'set status of db1 to STOP',
    'delete baseline of db1',
    'set score of db1 to -INFINITY',
    'remove xlog_note.0',
    'write recovery.conf',
    'include in configuration recovery.conf',
    'write standby.signal',
    'delete xlogLoc of db1',
    'delete lineage of db1',
  ];
  const withoutNames = ['remove from configuration rep_mode.conf', 'remove rep_mode.conf'];

  it('deletes what the node had published, writes its files, and starts the server', () =>
    expect(start()).toEqual({
      steps: [...prepared, ...withoutNames, 'remove postmaster.pid', 'start server'],
      then: 'look again',
      code: undefined,
    }));

  it('in sync mode includes the names that commits wait for, which are none', () => {
    const decision = startStandby(found('stopped', {}, old), aCall({ rep_mode: 'sync' }));
    expect(summary(decision).steps.slice(-4)).toEqual([
      'write rep_mode.conf',
      'include in configuration rep_mode.conf',
      'remove postmaster.pid',
      'start server',
    ]);
    expect(decision.steps.find((step) => step.do === 'write file' && step.file === 'rep_mode.conf')).toMatchObject({
      content: "synchronous_standby_names = ''\n",
    });
  });

  it('no longer lets logical replication wait for the standbys that it had as a primary', () => {
    const asPrimary = { logicalWait: ['ha_db2'] };
    expect(start({}, asPrimary).steps).toContain('remove logical_wait.conf');
    expect(startStandby(found('stopped', asPrimary), aCall({ logical_slots: 'synchronised' })).steps).toContainEqual({
      do: 'write file',
      file: 'logical_wait.conf',
      content: formatLogicalWaitConf([]),
    });
  });

  it('is refused for a name in node_list that is no node', () => {
    const decision = startStandby(found('stopped'), aCall({ node_list: 'db1 db2 dbx dby' }));
    const because = {
      code: 'NODE_LIST_WRONG',
      problem: 'node_list names dbx dby, but the nodes of the cluster are: db1 db2',
      list: 'db1 db2 dbx dby',
    };
    expect(decision).toEqual({ steps: [], then: 'configured', because });
    expect(summary(startStandby({ ...found('stopped'), cluster: undefined }, aCall())).then).toBe('look again');
  });

  it('lets cfha’s restore_command ask a primary', () => {
    const last = (restore_command: string, peer?: typeof promoted) =>
      startStandby(found('stopped', {}, old, peer), aCall({ restore_command })).steps.at(-1);
    expect(last('cfha wal restore %f %p', promoted)).toMatchObject({ askingPrimary: true });
    expect(last('cfha wal restore %f %p')).toEqual({ do: 'start server' });
    expect(last('cp /a/%f %p', promoted)).not.toHaveProperty('askingPrimary');
  });

  it('warns if the primary has removed WAL that the standby needs', () => {
    const warned = (walGone?: string) =>
      startStandby(found('stopped', { evidence: { ...sameHistory, walGone } }), aCall({ restore_command: 'x' }))
        .because;
    expect([warned('removed'), warned()]).toEqual([{ code: 'WAL_GONE', message: 'removed' }, undefined]);
  });

  it('is refused with its preparations done if a setting cannot be corrected', () =>
    expect(start({}, { configured: { unreadable: 'x' } })).toEqual({
      steps: [...prepared, ...withoutNames],
      then: 'installed',
      code: 'SETTINGS_UNREADABLE',
    }));

  it('is decided by evidence for a former primary, and for the data of a rogue', () => {
    expect(start({}, { lock: true }).code).toBe('FORMER_PRIMARY_LOCKED');
    expect(start({}, { walTimeline: 2 }, promoted)).toMatchObject({ code: 'FORMER_PRIMARY_LOCKED' });
    expect(start({}, { walTimeline: 2 }, promoted).steps.slice(0, 2)).toEqual(['make directories', 'write PGSQL.lock']);
  });

  it.each([false, true])('follows no primary uncompared after its timeline was given up (lock: %s)', (lock) => {
    const decide = (changes: Partial<Snapshot>, peer?: ClusterNode) =>
      summary(startStandby(found('stopped', { lock, ...changes }, { givenUp: 'yes' }, peer), aCall()));
    expect(decide({}, promoted).code).toBe('FORMER_PRIMARY_LOCKED');
    expect(decide({ evidence: sameHistory }, promoted).code).toBe('UNLOCKED');
    const alone = decide({ evidence: { verdict: 'no primary', because: 'refused' } });
    expect(alone.code).toBe('ISOLATED');
    expect(alone.steps.join()).toMatch(/write PGSQL.lock.*delete givenUp of db1/);
  });

  it('leaves a base backup to a background job, after the attributes that the cluster needs', () => {
    const source = { bytes: 1, tablespaces: [], freeBytes: 1e12, obstacle: undefined };
    const found = start({ rejoin: 'clone' }, { missing: 'empty', background: true, source }, promoted);
    const marks = prepared.filter((line) => /^(set|delete) /.test(line));
    expect(found).toEqual({ steps: [...marks, 'start rejoin'], then: 'look again', code: 'CLONING' });
  });
});

describe('a standby that has started', () => {
  const finish = (changes: Partial<Snapshot>, given = {}, ...others: readonly [object?, ClusterNode?]) =>
    summary(finishStandbyStart(found('standby', changes, ...others), aCall(given)));
  const alone = 'set status of db1 to HS:alone';

  it('is recorded as alone, without what the last start had recorded', () => {
    const session = { answer: anAnswer({ physicalSlots: ['ha_db2'] }) };
    const values = { rejoinConsent: 'clone', evidence: 'x', obstacle: 'x' };
    expect(finish({ session }, { replication_slot_name: 'ha' }, values)).toEqual({
      steps: [
        'drop slot ha_db2',
        alone,
        'delete rejoinConsent of db1',
        'delete evidence of db1',
        'delete obstacle of db1',
      ],
      then: 'success',
      code: undefined,
    });
  });

  it('drops no slot if the server was not queried', () =>
    expect(finish({ session: undefined }, { replication_slot_name: 'ha' })).toEqual({
      steps: [alone],
      then: 'success',
      code: undefined,
    }));

  it('is refused if commits would wait for its own standbys', () => {
    const session = { answer: anAnswer({ synchronousStandbyNames: '*' }) };
    expect(finishStandbyStart(found('standby', { session }), aCall())).toEqual({
      steps: [],
      then: 'configured',
      because: {
        code: 'SETTINGS_OVERRULED',
        place: 'the configuration',
        settings: 'synchronous_standby_names',
        effect: expect.stringContaining('"*"'),
      },
    });
  });

  it('keeps replaced data until the new ones stream, but not until the deadline', () => {
    const copy = { whole: false, old: true };
    const silent = { copy, session: { answer: anAnswer({ walReceiver: false }) } };
    expect(finish({ copy }).steps).toEqual(['remove old data', alone]);
    expect(finish(silent)).toEqual({ steps: [alone, 'wait 500 ms'], then: 'look again', code: undefined });
    expect(finish({ ...silent, remainingMs: 1000 })).toEqual({ steps: [alone], then: 'success', code: undefined });
    expect(finish({ ...silent, remainingMs: 1001 }).then).toBe('look again');
    expect(finish({ ...silent, background: true }).steps).toEqual([alone]);
    expect(finish({ ...silent, copy: { whole: false, old: false } }).steps).toEqual([alone]);
  });

  it('records a promotion that only its data show, unless there is a primary', () => {
    const later = { lock: true, session: { answer: anAnswer({ timeline: 2 }) } };
    const recorded = aNode('db2', { timeline: history });
    expect(finish(later, {}, {}, recorded).steps).toEqual([
      alone,
      'set timeline of db1 to 00000002-7000000000000000001',
    ]);
    expect(finish(later, {}, {}, promoted).steps).toEqual([alone]);
  });
});

describe('the start of a single server', () => {
  const start = (rep_mode: string, changes: Partial<Snapshot> = {}) =>
    summary(startSingleServer(found('stopped', changes), aCall({ rep_mode })));
  const server = ['remove postmaster.pid', 'start server'];

  it('writes the files of a standby in mode slave only', () => {
    const files = ['write recovery.conf', 'include in configuration recovery.conf', 'write standby.signal'];
    expect(start('none')).toEqual({ steps: ['make directories', ...server], then: 'look again', code: undefined });
    expect(start('slave').steps).toEqual(['make directories', ...files, ...server]);
  });

  it('reads settings in mode slave only', () => {
    const configured = { unreadable: 'x' };
    expect([start('slave', { configured }).then, start('none', { configured }).then]).toEqual([
      'installed',
      'look again',
    ]);
    const settings = { hot_standby: { value: 'off', file: '/c', line: 1 } };
    const outranked = { configured: { settings, limits: undefined } };
    expect(start('slave', outranked).steps.at(-1)).toBe('start server with its own hot_standby');
    expect(start('none', outranked).steps.at(-1)).toBe('start server');
  });

  it('ends when monitor_sql succeeds', () => {
    const failing = { session: { answer: anAnswer(), monitorSqlFailure: 'x' } };
    const finish = (changes: Partial<Snapshot>) =>
      finishSingleStart(found('standby', changes), aCall({ rep_mode: 'slave' })).then;
    expect([finish({}), finish(failing)]).toEqual(['success', 'look again']);
  });
});
