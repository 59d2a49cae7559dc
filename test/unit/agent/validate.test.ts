import { describe, expect, it } from '@jest/globals';
import { readParameters } from '../../../agent/invocation.ts';
import { formatExitReason } from '../../../agent/reasons.ts';
import { validateAction, type NodeFacts } from '../../../agent/rules/validate.ts';
import { aCall } from './pretend-region.ts';

const user = { name: 'postgres', uid: 107, gid: 115, home: '/var/lib/postgresql' };
const good: NodeFacts = {
  user,
  callerUid: 0,
  isProgram: () => true,
  configText: '',
  dataWritable: true,
  mayLackData: () => false,
  isPrivate: () => true,
  tmpdirOwner: () => undefined,
  dataVersion: '15\n',
};
const probe = { OCF_RESKEY_CRM_meta_interval: '0' };
const clone = { OCF_RESKEY_CRM_meta_promotable: 'false' };

type Row = readonly [
  name: string,
  call: Parameters<typeof aCall>,
  machine: Partial<NodeFacts>,
  exit: string,
  code: string,
  says?: string,
];

const rows: readonly Row[] = [
  ['no such user', [], { user: undefined }, 'installed', 'NO_SUCH_USER'],
  [
    'a password without a user',
    [{ monitor_password: 'x' }],
    {},
    'configured',
    'PARAMETERS_WRONG',
    'monitor_password is set',
  ],
  ['no pg_ctl', [], { isProgram: (file) => !file.endsWith('pg_ctl') }, 'installed', 'SOFTWARE_MISSING'],
  ['no psql', [], { isProgram: (file) => !file.endsWith('psql') }, 'installed', 'SOFTWARE_MISSING'],
  ['no configuration file', [], { configText: undefined }, 'installed', 'CONFIG_MISSING'],
  [
    'sockets configured, socketdir not',
    [],
    { configText: " unix_socket_directories = '/x'\n" },
    'configured',
    'PARAMETERS_WRONG',
    'socketdir must be set',
  ],
  ['a data directory of another user', [], { dataWritable: false }, 'permission', 'DATA_NOT_WRITABLE'],
  ['PostgreSQL 12', [], { dataVersion: '12\n' }, 'installed', 'VERSION_UNSUPPORTED'],
  [
    'PostgreSQL 12 under rep_mode=slave',
    [{ rep_mode: 'slave' }, {}],
    { dataVersion: '12\n' },
    'installed',
    'VERSION_UNSUPPORTED',
  ],
  ['PostgreSQL 11', [], { dataVersion: '11\n' }, 'installed', 'VERSION_UNSUPPORTED'],
  ['PostgreSQL 9.6', [], { dataVersion: '9.6\n' }, 'installed', 'VERSION_UNSUPPORTED'],
  [
    'synchronised slots before 17',
    [{ logical_slots: 'synchronised', replication_slot_name: 'ha' }],
    {},
    'configured',
    'PARAMETERS_WRONG',
    'logical_slots=synchronised needs',
  ],
  [
    'synchronised slots without a physical one',
    [{ logical_slots: 'synchronised' }],
    { dataVersion: '17\n' },
    'configured',
    'PARAMETERS_WRONG',
    'logical_slots=synchronised needs',
  ],
  ['a data directory that pg_ctl cannot quote', [{ pgdata: '/srv/"a"' }], {}, 'configured', 'PARAMETERS_WRONG'],
  ['no master_ip', [{ master_ip: '' }], {}, 'configured', 'PARAMETERS_WRONG', 'master_ip must be set'],
  ['no promotable clone', [{}, clone], {}, 'configured', 'NOT_PROMOTABLE_CLONE'],
  ['an unknown mode', [{ rep_mode: 'both' }], {}, 'configured', 'PARAMETERS_WRONG', 'rep_mode="both"'],
  [
    'slave in a promotable clone',
    [{ rep_mode: 'slave' }],
    {},
    'configured',
    'PARAMETERS_WRONG',
    'rep_mode=slave cannot',
  ],
  [
    'external standbys without sync',
    [{ external_standby_node_list: 'dr1' }],
    {},
    'configured',
    'PARAMETERS_WRONG',
    'needs rep_mode=sync',
  ],
  [
    'external standbys in a quorum',
    [{ external_standby_node_list: 'dr1', rep_mode: 'sync', synchronous_standbys: '1' }],
    {},
    'configured',
    'PARAMETERS_WRONG',
    'with synchronous_standbys',
  ],
  [
    'an unknown end of a demotion',
    [{ demote_to: 'nowhere' }],
    {},
    'configured',
    'PARAMETERS_WRONG',
    'demote_to="nowhere"',
  ],
  ['no node_list', [{ node_list: ' ' }], {}, 'configured', 'NODE_LIST_WRONG', 'must name all nodes'],
  [
    'a node_list without this node',
    [{ node_list: '10.77.0.11 10.77.0.12' }],
    {},
    'configured',
    'NODE_LIST_WRONG',
    'is missing from node_list',
  ],
  [
    'a password file that others can read',
    [{ passfile: '/x' }],
    { isPrivate: () => false },
    'installed',
    'PASSFILE_UNUSABLE',
  ],
  [
    'a slot name in upper case',
    [{ replication_slot_name: 'HA' }],
    {},
    'configured',
    'PARAMETERS_WRONG',
    'only lower-case',
  ],
  [
    'a slot name that is too long for a node',
    [{ replication_slot_name: 'a'.repeat(60) }],
    {},
    'configured',
    'PARAMETERS_WRONG',
    'no valid slot',
  ],
  [
    'a node whose name makes no slot',
    [{ replication_slot_name: 's', node_list: 'db1 db~2' }],
    {},
    'configured',
    'PARAMETERS_WRONG',
    'no valid slot',
  ],
  [
    'two nodes with one slot',
    [{ replication_slot_name: 's', node_list: 'db1 db-2 db.2' }],
    {},
    'configured',
    'PARAMETERS_WRONG',
    'no valid slot',
  ],
  [
    'the tmpdir of another resource',
    [],
    { tmpdirOwner: () => ({ owner: 'other', file: '/var/lib/cfha/cfpgsql/tmpdir/x' }) },
    'configured',
    'TMPDIR_TAKEN',
  ],
  ['a caller who is neither root nor the owner', [], { callerUid: 65534 }, 'generic', 'NOT_ALLOWED'],
];

describe('validation', () => {
  it.each(rows)('start with %s', (...[, call, machine, exit, code, says = '']) => {
    const failure = validateAction('start', aCall(...call), { ...good, ...machine });
    expect(failure).toMatchObject({ exit, reason: { code } });
    expect(failure && formatExitReason(failure.reason)).toContain(says);
  });

  it('lets a running server in the tmpdir of another resource continue', () => {
    for (const action of ['monitor', 'promote', 'demote', 'notify'])
      expect(
        validateAction(action, aCall(), {
          ...good,
          tmpdirOwner: () => ({ owner: 'other', file: '/var/lib/cfha/cfpgsql/tmpdir/x' }),
        }),
      ).toBeUndefined();
  });

  it('takes slot names up to 63 bytes', () => {
    const fits = aCall({ replication_slot_name: 'a'.repeat(59) });
    expect(validateAction('start', fits, good)).toBeUndefined();
  });

  it('of a good call on a good machine finds nothing', () => {
    for (const action of ['start', 'monitor', 'promote', 'validate-all'])
      expect(validateAction(action, aCall(), good)).toBeUndefined();
  });

  it('of a monitor whose user is wrong says "not running", as pgsql does', () => {
    expect(validateAction('monitor', aCall(), { ...good, user: undefined })?.exit).toBe('notRunning');
  });

  it('of a probe overlooks a missing configuration and an unwritable directory', () => {
    expect(
      validateAction('monitor', aCall({}, probe), { ...good, configText: undefined, dataWritable: false }),
    ).toBeUndefined();
  });

  it.each([
    ['PostgreSQL 13 where it replicates', 'async', '13\n'],
    ['PostgreSQL 9.6 alone', 'none', '9.6\n'],
  ])('takes %s', (_, rep_mode, dataVersion) => {
    expect(validateAction('start', aCall({ rep_mode }), { ...good, dataVersion })).toBeUndefined();
  });

  it.each<[string, Parameters<typeof aCall>, Partial<NodeFacts>]>([
    ['a single server without node_list', [{ rep_mode: 'none', node_list: '' }], {}],
    [
      'a single server whose slots would have one name',
      [{ rep_mode: 'none', replication_slot_name: 's', node_list: 'db-2 db.2' }],
      {},
    ],
    ['external standbys in sync mode', [{ external_standby_node_list: 'dr1', rep_mode: 'sync' }], {}],
    ['a demotion to a standby', [{ demote_to: 'standby' }], {}],
    ['a private password file', [{ passfile: '/x' }], {}],
    ['no password file', [], { isPrivate: () => false }],
    ['a probe with any password file', [{ passfile: '/x' }, probe], { isPrivate: () => false }],
  ])('accepts %s', (_, call, machine) =>
    expect(validateAction('start', aCall(...call), { ...good, ...machine })).toBeUndefined(),
  );

  it('by validate-all at level 10 finds the tmpdir of another resource', () => {
    const taken = { ...good, tmpdirOwner: () => ({ owner: 'other', file: '/x' }) };
    expect(validateAction('validate-all', aCall({}, { OCF_CHECK_LEVEL: '10' }), taken)?.reason.code).toBe(
      'TMPDIR_TAKEN',
    );
    expect(validateAction('validate-all', aCall(), taken)).toBeUndefined();
  });

  it('by validate-all looks at this machine only at level 10', () => {
    const bad = { ...good, isProgram: () => false };
    expect(validateAction('validate-all', aCall(), bad)).toBeUndefined();
    expect(validateAction('validate-all', aCall({}, { OCF_CHECK_LEVEL: '10' }), bad)?.exit).toBe('installed');
  });
});

describe('the environment', () => {
  it('gives every parameter its default', () => {
    const { parameters, problems } = readParameters({});
    expect(problems).toEqual([]);
    expect(parameters).toMatchObject({
      pgport: 5432,
      config: '/var/lib/pgsql/data/postgresql.conf',
      restart_on_promote: false,
    });
  });

  it('lets config follow pgdata', () =>
    expect(readParameters({ OCF_RESKEY_pgdata: '/x' }).parameters.config).toBe('/x/postgresql.conf'));

  it('reports all wrong numbers at once and falls back to the defaults, so that a stop still stops', () => {
    const { parameters, problems } = readParameters({ OCF_RESKEY_pgport: 'abc', OCF_RESKEY_stop_escalate: '-1' });
    expect(problems).toEqual(['pgport="abc" is not a whole number', 'stop_escalate="-1" is not a whole number']);
    expect([parameters.pgport, parameters.stop_escalate]).toEqual([5432, 90]);
  });

  it('knows the truths of ocf_is_true and nothing else', () => {
    const read = (text: string) =>
      readParameters({ OCF_RESKEY_restart_on_promote: text }).parameters.restart_on_promote;
    expect(['yes', 'true', '1', 'YES', 'TRUE', 'True', 'ja', 'on', 'ON'].map(read)).toEqual(Array(9).fill(true));
    expect(['', 'no', 'tRue', '0', 'On'].map(read)).toEqual(Array(5).fill(false));
  });
});
