// Settings that outrank the agent's, at a start, a monitor and a promotion.
import { describe, expect, it } from '@jest/globals';
import { runAction } from '../../../../../agent/loop.ts';
import type { Settings } from '../../../../../lib/postgres/settings/config-files.ts';
import { standbyLimitDefaults, type StandbyLimits } from '../../../../../lib/postgres/settings/standby-limits.ts';
import type { ConfiguredSettings, Snapshot } from '../../../../../agent/snapshot.ts';
import { changeIncludeLine } from '../../../../../agent/rules/settings/include-line.ts';
import {
  findStartRefusal,
  formatSettingPlace,
  relevantSettingNames,
  getKnownSettings,
  buildSettingOverrides,
} from '../../../../../agent/rules/settings/overrides.ts';
import { needsConfiguredSettings } from '../../../../../agent/rules/settings/read-condition.ts';
import { aCall, aNode, anAnswer, aSnapshot, aSnapshotOfEachState, PretendRegion } from '../../pretend-region.ts';

const auto = '/data/postgresql.auto.conf';
const primary: StandbyLimits = { ...standbyLimitDefaults, max_connections: 300 };

/** Each in a line of its own of postgresql.auto.conf. */
function configured(
  values: Readonly<Record<string, string>>,
  limits: StandbyLimits = standbyLimitDefaults,
): ConfiguredSettings {
  const settings: Settings = Object.fromEntries(
    Object.entries(values).map(([name, value], n) => [name, { value, file: auto, line: n + 1 }]),
  );
  return { settings, limits };
}

const stopped = (values: Readonly<Record<string, string>>, limits?: StandbyLimits): Snapshot =>
  aSnapshot({ configured: configured(values, limits) });

function overWith(values: Readonly<Record<string, string>>, parameters: Record<string, string> = {}) {
  const { overrides = [] } = buildSettingOverrides({ snapshot: stopped(values), call: aCall(parameters) });
  return Object.fromEntries(overrides.map(({ name, value }) => [name, value]));
}

it('accepts the primary_conninfo of an earlier version of the agent, and replaces any other by the present one', () => {
  const call = { ...aCall({ demote_to: 'standby' }), serverMajor: 15 };
  const earlier = 'host=10.77.0.100 port=5432 user=postgres application_name=db1 ';
  const present = `${earlier} target_session_attrs=primary`;
  const override = (value: string) =>
    buildSettingOverrides({ snapshot: stopped({ primary_conninfo: value }), call }).overrides?.[0]?.value;
  expect([earlier, present, 'host=old'].map(override)).toEqual([undefined, undefined, present]);
});

describe('a start gives on the command line', () => {
  it.each([
    [{ recovery_target_time: '2020-01-01' }, { recovery_target_time: '' }],
    [
      { recovery_target: 'immediate', recovery_target_xid: '7' },
      { recovery_target: '', recovery_target_xid: '' },
    ],
    [{ promote_trigger_file: '/tmp/promote' }, { promote_trigger_file: '' }],
    [{ recovery_target_timeline: '3' }, { recovery_target_timeline: 'latest' }],
    [{ restore_command: 'false' }, { restore_command: '' }],
    [{ recovery_min_apply_delay: '1h' }, { recovery_min_apply_delay: '0' }],
    [{ hot_standby: 'off' }, { hot_standby: 'on' }],
  ])('what outranks %j', (values, wanted) => expect(overWith(values)).toEqual(wanted));

  it.each([
    [{ recovery_target_time: '' }],
    [{ recovery_target_timeline: 'latest' }],
    [{ recovery_min_apply_delay: '0s' }],
    [{ hot_standby: 'TRUE' }],
    // A slot that an administrator has made would not be read by anybody else.
    [{ primary_slot_name: 'mine' }],
    [{ recovery_target_action: 'promote' }],
  ])('nothing where %j is set', (values) =>
    expect(buildSettingOverrides({ snapshot: stopped(values), call: aCall() })).toEqual({}),
  );

  it('its own conninfo and slot', () => {
    const found = overWith({ primary_conninfo: 'host=old', primary_slot_name: 'x' }, { replication_slot_name: 'ha' });
    expect(found['primary_slot_name']).toBe('ha_db1');
    expect(found['primary_conninfo']).toMatch(/^host=10\.77\.0\.100 .*application_name=db1/);
  });

  it('the limits of the primary, where they are larger, and says instead of what', () => {
    expect(buildSettingOverrides({ snapshot: stopped({}, primary), call: aCall() }).overrides).toEqual([
      { name: 'max_connections', value: '300', instead: '100 (the default)' },
    ]);
    expect(
      buildSettingOverrides({ snapshot: stopped({ max_connections: '200' }, primary), call: aCall() }).overrides,
    ).toEqual([{ name: 'max_connections', value: '300', instead: `200 (${auto} line 1)` }]);
    expect(buildSettingOverrides({ snapshot: stopped({ max_connections: '400' }, primary), call: aCall() })).toEqual(
      {},
    );
  });
});

describe('a start is refused', () => {
  const refused = (values: Readonly<Record<string, string>>, parameters: Record<string, string> = {}) =>
    findStartRefusal({ snapshot: stopped(values), call: aCall(parameters) });
  const overruled = (names: string) => ({
    code: 'SETTINGS_OVERRULED',
    place: `${auto} line 1`,
    settings: 'synchronous_standby_names',
    effect: expect.stringContaining(`"${names}"`),
  });

  it.each([
    ['async', '*', { exit: 'configured', because: overruled('*') }],
    ['sync', '', { exit: 'configured', because: overruled('') }],
    ['async', ' ', undefined],
    ['slave', '*', undefined],
  ])('in rep_mode=%s for synchronous_standby_names "%s"', (mode, names, wanted) => {
    expect(refused({ synchronous_standby_names: names }, { rep_mode: mode })).toEqual(wanted);
  });

  it('where the names are not those of rep_mode.conf alone', () => {
    const settings = { synchronous_standby_names: { value: '', file: '/tmp/pg/rep_mode.conf', line: 1 } };
    const snapshot = aSnapshot({ configured: { settings, limits: undefined } });
    expect(findStartRefusal({ snapshot, call: aCall({ rep_mode: 'sync' }) })).toBeUndefined();
  });

  it.each([["password='x y'"], ['sslpassword=x'], ["options='"]])(
    'rather than to show %s in the list of processes',
    (more) =>
      expect(refused({ primary_conninfo: 'host=old' }, { primary_conninfo_opt: more })?.because).toMatchObject({
        code: 'SETTINGS_OVERRULED',
        settings: 'primary_conninfo',
      }),
  );

  it('where the server would work elsewhere, or what it would use is unknown', () => {
    expect(refused({ data_directory: '/other' })?.because.code).toBe('OTHER_DATA_DIRECTORY');
    const unreadable = aSnapshot({ configured: { unreadable: '/c is not a regular file' } });
    expect(findStartRefusal({ snapshot: unreadable, call: aCall() })?.because.code).toBe('SETTINGS_UNREADABLE');
  });

  it('before the server runs', async () => {
    const region = new PretendRegion(stopped({ synchronous_standby_names: '*' }));
    const { exit, because } = await runAction('start', aCall(), region);
    expect([exit, because?.code]).toEqual(['configured', 'SETTINGS_OVERRULED']);
    expect(region.story.join(' ')).not.toContain('start server');
  });
});

/** db1, beside the primary db2. */
function standby(values: Parameters<typeof aNode>[1], changes: Partial<Snapshot> = {}, alone = false): Snapshot {
  const nodes = { db1: aNode('db1', values), db2: aNode('db2', {}, alone ? {} : { role: 'Promoted' }) };
  return {
    ...aSnapshotOfEachState.standby,
    cluster: { nodes, quorate: true, fencing: true },
    configured: configured({}, primary),
    ...changes,
  };
}

const paused = { session: { answer: anAnswer({ pausedWith: standbyLimitDefaults }) } };
const pausedByHand = { session: { answer: anAnswer({ pausedWith: primary }) } };
const streaming = { dataStatus: 'STREAMING|ASYNC', status: 'HS:async' } as const;
const missed = { dataStatus: 'DISCONNECT', status: 'HS:alone' } as const;

async function play(action: 'monitor' | 'promote', snapshot: Snapshot, parameters: Record<string, string> = {}) {
  const region = new PretendRegion(snapshot);
  const { exit, because } = await runAction(action, aCall(parameters), region);
  return { exit, code: because?.code, story: region.story.join(', ') };
}

describe('the monitor of a standby', () => {
  it('records that replay is paused', async () => {
    const { exit, code, story } = await play('monitor', standby(streaming, pausedByHand), { rejoin: 'rewind' });
    expect([exit, code]).toEqual(['success', 'STANDBY_HINDERED']);
    expect(story).toContain('set obstacle of db1 to REPLAY_PAUSED');
  });

  it.each([
    ['rewind', paused, streaming],
    ['rewind', { configured: configured({ primary_conninfo: 'host=old' }) }, missed],
  ] as const)('restarts it where only that helps, rejoin=%s, %j', async (rejoin, changes, values) => {
    const { exit, story } = await play('monitor', standby(values, changes), { rejoin });
    expect(exit).toBe('success');
    expect(story).toMatch(/stop server .*, start server with its own (max_connections|primary_conninfo)/);
  });

  it.each([
    ['manual', paused, streaming],
    [
      'rewind',
      { configured: { ...configured({ primary_conninfo: 'host=old' }), given: ['primary_conninfo'] } },
      missed,
    ],
    ['rewind', { configured: configured({ primary_conninfo: 'host=old' }) }, streaming],
    ['rewind', { ...paused, remainingMs: 5000 }, streaming],
  ] as const)('leaves it running with rejoin=%s, %j', async (rejoin, changes, values) => {
    const { exit, story } = await play('monitor', standby(values, changes), { rejoin });
    expect(exit).toBe('success');
    expect(story).not.toContain('start server');
  });

  it('restarts it once', async () => {
    const first = await play('monitor', standby(streaming, paused), { rejoin: 'manual' });
    const obstacle = /set obstacle of db1 to (LIMITS_BELOW: .*)$/.exec(first.story)?.[1] ?? '';
    const again = await play('monitor', standby({ ...streaming, obstacle }, paused), { rejoin: 'rewind' });
    expect([again.exit, again.code, again.story]).toEqual(['success', 'STANDBY_HINDERED', '']);
  });

  it('forgets what is no more', async () => {
    const { story } = await play('monitor', standby({ ...streaming, obstacle: 'REPLAY_PAUSED: …' }));
    expect(story).toContain('delete obstacle of db1');
  });
});

describe('the promotion of a standby whose replay is paused', () => {
  const candidate = { ...streaming, score: '1000' } as const;
  it('restarts it first with the limits of the primary', async () => {
    const { exit, story } = await play('promote', standby(candidate, paused, true));
    expect(exit).toBe('success');
    expect(story).toMatch(/DISCONNECT.*stop server .*, start server with its own max_connections, .*promote server/);
  });

  it('resumes replay', async () => {
    const { exit, story } = await play('promote', standby(candidate, pausedByHand, true));
    expect(exit).toBe('success');
    expect(story).toContain('resume replay, promote server');
  });
});

describe('the settings are looked at', () => {
  const odd = aSnapshotOfEachState;
  it.each([
    ['start', odd.stopped, {}, true],
    ['start', odd.stopped, { rep_mode: 'slave' }, true],
    ['start', odd.stopped, { rep_mode: 'none' }, false],
    ['start', odd.standby, {}, false],
    ['demote', { ...odd.stopped, cleanShutdown: true }, { demote_to: 'standby' }, true],
    ['demote', { ...odd.stopped, cleanShutdown: false }, { demote_to: 'standby' }, false],
    ['demote', { ...odd.stopped, cleanShutdown: true }, {}, false],
    ['promote', odd.standby, {}, false],
    ['promote', odd.standby, { restart_on_promote: 'true' }, true],
    ['promote', standby({}, paused), {}, true],
    ['monitor', standby(streaming), {}, false],
    ['monitor', standby(missed), {}, true],
    ['monitor', standby(streaming, paused), {}, true],
    ['monitor', standby({ ...streaming, restart: `7 from ${String(odd.standby.postmaster?.pid)}` }), {}, true],
    ['monitor', standby({ ...streaming, restart: '7 done' }), {}, false],
    ['stop', odd.standby, {}, false],
    ['demote', odd.standby, { demote_to: 'standby' }, false],
    ['demote', { ...odd.stopped, cleanShutdown: true }, { demote_to: 'standby', rep_mode: 'slave' }, false],
    ['monitor', standby(missed), { rep_mode: 'slave' }, false],
    ['monitor', { ...odd.primary, syncNames: ['db2'] }, { rep_mode: 'sync' }, true],
    ['monitor', { ...standby(missed), session: odd.primary.session }, {}, false],
  ] as const)('%s, %#', (action, snapshot, parameters, wanted) =>
    expect(needsConfiguredSettings(action, snapshot, aCall(parameters))).toBe(wanted),
  );
});

describe('the line that includes a file', () => {
  const line = "include '/t/f' # added by pgsql RA";
  it.each([
    ['a = 1', true, `a = 1\n${line}\n`],
    [`${line}\na = 1\n`, true, `${line}\na = 1\n`],
    [`a = 1\n${line}\nb = 2\n`, false, 'a = 1\nb = 2\n'],
    ['a = 1\n', false, 'a = 1\n'],
    ['a = 1\n', true, `a = 1\n${line}\n`],
    ['', true, `${line}\n`],
  ])('%j, %p', (text, included, wanted) => expect(changeIncludeLine(text, '/t/f', included)).toBe(wanted));
});

describe('the settings that are read', () => {
  it('are all that a start overrides or refuses, or a monitor reports', () => {
    const value = (name: string) => (name === 'hot_standby' ? 'off' : '1');
    const settings = new Proxy<Settings>(
      {},
      {
        getOwnPropertyDescriptor: () => ({ configurable: true }),
        get: (_, name) => ({ value: value(String(name)), file: auto }),
      },
    );
    const limits = Object.fromEntries(Object.keys(standbyLimitDefaults).map((name) => [name, 1000])) as StandbyLimits;
    const snapshot = aSnapshot({ configured: { settings, limits } });
    const { overrides = [] } = buildSettingOverrides({ snapshot, call: aCall({ replication_slot_name: 'ha' }) });
    const others = ['synchronous_standby_names', 'data_directory', 'synchronized_standby_slots'];
    expect([...relevantSettingNames].sort()).toEqual([...overrides.map(({ name }) => name), ...others].sort());
  });

  it.each(['', '_lsn', '_name', '_time', '_xid'])('include recovery_target%s, which would end recovery', (suffix) => {
    const name = `recovery_target${suffix}`;
    expect(overWith({ [name]: '1' })).toEqual({ [name]: '' });
  });

  it('have a place: a file, with a line if there is one', () =>
    expect([
      formatSettingPlace({ value: '', file: '/c', line: undefined }),
      formatSettingPlace({ value: '', file: '/c', line: 2 }),
    ]).toEqual(['/c', '/c line 2']));

  it('are none if the files cannot be read, and have no limits if the control file has none', () => {
    expect(getKnownSettings(aSnapshot({ configured: { unreadable: 'x' } }))).toBeUndefined();
    const configuredWithout = { settings: {}, limits: undefined };
    expect(buildSettingOverrides({ snapshot: aSnapshot({ configured: configuredWithout }), call: aCall() })).toEqual(
      {},
    );
  });
});

it('a restart passes no password on the command line', () => {
  const settings = { primary_conninfo: { value: 'host=old', file: auto, line: 1 } };
  const snapshot = aSnapshot({ configured: { settings, limits: undefined } });
  expect(buildSettingOverrides({ snapshot, call: aCall({ primary_conninfo_opt: 'password=x' }) })).toEqual({});
});
