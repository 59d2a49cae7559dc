import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import {
  recordSwitchoverResultArgv,
  recordScheduleArgv,
  type ScheduledSwitchover,
} from '../../../../lib/pacemaker/cib/schedule.ts';
import { parseRegionView } from '../../../../lib/pacemaker/cib/region-view.ts';
import {
  cancelScheduledSwitchover,
  findDueSchedule,
  scheduleSwitchover,
} from '../../../../operate/roles/switchover/schedule.ts';
import { describeScheduledSwitchover } from '../../../../status/judge/cluster/pause-text.ts';
import { parseStartTime } from '../../../../lib/units/time-input.ts';
import {
  findReasonToCancelSwitchover,
  captureLastMessage,
} from '../../../../operate/roles/switchover/scheduled-run.ts';
import { reportOnRegion } from '../../../../status/report/region-status.ts';
import { aRegion, aView, play, primary, standby } from './pretend-view.ts';

const at = Date.UTC(2026, 11, 19, 2);
const wanted: ScheduledSwitchover = { at, to: 'db2', by: 'anna on db1', node: 'db1', result: undefined };
const scheduled = aView({ schedule: wanted });

describe('a schedule in the CIB', () => {
  const recorded = readFileSync(join(import.meta.dirname, '../../../recordings/cibadmin/2.1.5/region.xml'), 'utf8');
  const xmlOf = (argv: readonly string[]) => argv.at(-1)?.replace('--xml-text=', '') ?? '';
  const read = (set: string) =>
    parseRegionView(
      { code: 0, stdout: recorded.replace('</crm_config>', `${set}</crm_config>`), stderr: '' },
      undefined,
    );

  it('is read as it was written', () => {
    expect(read(xmlOf(recordScheduleArgv(wanted))).schedule).toEqual(wanted);
    expect(read('').schedule).toBeUndefined();
  });

  it('gets its result beside the other values', () => {
    const [, pair = ''] = /(<nvpair.*\/>)/.exec(xmlOf(recordSwitchoverResultArgv('cancelled: <x>'))) ?? [];
    const set = xmlOf(recordScheduleArgv(wanted)).replace('</cluster', `${pair}</cluster`);
    expect(read(set).schedule).toEqual({ ...wanted, result: 'cancelled: <x>' });
  });

  it('shares no id with the constraint of a switchover', () => {
    expect(xmlOf(recordScheduleArgv(wanted))).not.toMatch(/id="cfha-switchover"/);
  });
});

describe('cfha switchover --at', () => {
  const verb = scheduleSwitchover(wanted, '/usr/sbin/cfha');

  it('creates the timer before the record, which the timer needs', () => {
    const { marks, end } = play(verb, aView(), { act: (_, view) => view });
    expect([marks, end?.code]).toEqual([['timer', 'record'], 0]);
    const progress = { before: aView(), done: [], sinceMs: 0, quietMs: 0, nowMs: 0, stopping: false };
    const text = JSON.stringify(verb.next(aView(), progress));
    expect(text).toContain('OnCalendar=2026-12-19 02:00:00 UTC');
    expect(text).toContain(`/usr/sbin/cfha switchover --resource pg --scheduled ${String(at)}`);
  });

  it('replaces a former schedule, and says so', () => {
    expect(verb.plan(scheduled)).toMatchObject({
      plan: [expect.stringContaining('is cancelled'), expect.anything(), expect.anything()],
    });
    expect(play(verb, scheduled, { act: (_, view) => view }).marks).toEqual(['delete', 'timer', 'record']);
  });

  it('is refused for an unknown node', () => {
    expect(scheduleSwitchover({ ...wanted, to: 'db9' }, '').plan(aView())).toMatchObject({
      todo: 'the nodes are db1, db2',
    });
  });

  it('records the node to promote: after a failover, the same request would move the primary back', () => {
    const { end, ...played } = play(scheduleSwitchover({ ...wanted, to: undefined }, ''), aView(), {
      act: (_, view) => view,
    });
    expect([played.marks, end?.code]).toEqual([['timer', 'record'], 0]);
    const progress = { before: aView(), done: ['timer'], sinceMs: 0, quietMs: 0, nowMs: 0, stopping: false };
    expect(JSON.stringify(scheduleSwitchover({ ...wanted, to: undefined }, '').next(aView(), progress))).toMatch(
      /cfha-schedule-to.{1,40}value=..db2/,
    );
  });

  it('is refused without a choice among several standbys, and for the primary', () => {
    const three = aView({ nodes: [primary('db1'), standby('db2'), standby('db3')] });
    expect(scheduleSwitchover({ ...wanted, to: undefined }, '').plan(three)).toMatchObject({
      refused: expect.anything(),
      todo: expect.stringContaining('--to: db2, db3'),
    });
    expect(scheduleSwitchover({ ...wanted, to: 'db1' }, '').plan(aView())).toMatchObject({
      refused: 'db1 is the primary already',
    });
  });

  it('has the reason in its plan if it would be cancelled now', () => {
    const obstacle = findReasonToCancelSwitchover(reportOnRegion(aRegion(aView({ stonith: false }))));
    expect(JSON.stringify(scheduleSwitchover(wanted, '', obstacle).plan(aView()))).toContain(
      'CANCELLED: fencing is off',
    );
    expect(findReasonToCancelSwitchover(reportOnRegion(aRegion(aView(), { measurements: {} })))).toBeUndefined();
  });

  it.each([
    ['ARCHIVE_FAILING', 'the cause'],
    ['RESTART_PENDING', undefined],
  ] as const)('with the warning %s, is cancelled for %s', (code, reason) => {
    const region = aRegion(aView(), { warnings: [{ code, says: 'the cause', todo: undefined }] });
    expect(findReasonToCancelSwitchover(reportOnRegion(region))).toBe(reason);
  });

  it('changes nothing if its time has passed during the question', () => {
    const progress = { before: scheduled, done: [], sinceMs: 0, quietMs: 0, nowMs: at - 1000, stopping: false };
    expect(verb.next(scheduled, progress)).toMatchObject({
      do: 'end',
      code: 1,
      says: [expect.stringContaining('nothing was changed')],
    });
  });
});

it('a timer that another node has for the same time is not due', () => {
  expect(findDueSchedule(scheduled, at, 'db1')).toEqual(wanted);
  expect(findDueSchedule(scheduled, at, 'db2')).toBeUndefined();
  expect(findDueSchedule(scheduled, at + 1000, 'db1')).toBeUndefined();
});

it('the result of a scheduled switchover is its last message, complete, and the journal has all', () => {
  const printed: string[] = [];
  const { out, err, last } = captureLastMessage({
    out: (text) => void printed.push(text),
    err: (text) => void printed.push(text),
  });
  out('waiting\n');
  err('cancelled: db1 is the primary as before\nfor the cause, see pacemaker.log on db2\n');
  expect(last()).toBe('cancelled: db1 is the primary as before; for the cause, see pacemaker.log on db2');
  expect(printed).toHaveLength(2);
});

it('cfha switchover --cancel does not report a switchover as cancelled that may have started', () => {
  const running = cancelScheduledSwitchover(at + 1000);
  expect(running.plan(scheduled)).toMatchObject({
    plan: [expect.stringContaining('If db1 has started it, it continues')],
  });
  const progress = { before: scheduled, done: ['delete'], sinceMs: 0, quietMs: 0, nowMs: at + 2000, stopping: false };
  expect(running.next(aView(), progress)).toMatchObject({
    says: ['the record is deleted; a switchover that has started continues'],
  });
});

it('cfha switchover --cancel deletes the record, once', () => {
  const cancel = cancelScheduledSwitchover(at - 60_000);
  expect(play(cancel, scheduled, { act: () => aView() })).toMatchObject({ marks: ['delete'], end: { code: 0 } });
  expect(cancel.plan(aView())).toHaveProperty('nothing');
  expect(cancel.plan(aView({ schedule: { ...wanted, result: 'done' } }))).toHaveProperty('nothing');
});

it.each<[string, ScheduledSwitchover | undefined, number, string | undefined]>([
  ['nothing', undefined, 0, undefined],
  ['the time', wanted, -1, 'to db2, by anna on db1'],
  ['a node that did not start it', wanted, 3_600_000, 'db1 should have started it'],
  ['the result', { ...wanted, result: 'cancelled: x' }, 60_000, 'cancelled: x'],
  ['nothing after a week', { ...wanted, result: 'done' }, 8 * 86_400_000, undefined],
])('cfha status shows %s', (_, record, later, expected) => {
  const text = describeScheduledSwitchover({ schedule: record }, new Date(at + later));
  if (expected === undefined) expect(text).toBeUndefined();
  else expect(text).toContain(expected);
});

const now = Date.UTC(2026, 11, 18, 20, 30);
it.each([
  ['02:00 UTC', at],
  ['20:31 UTC', Date.UTC(2026, 11, 18, 20, 31)],
  ['20:30 UTC', Date.UTC(2026, 11, 19, 20, 30)],
  ['2026-12-19 02:00:05Z', at + 5000],
  ['2026-12-18 20:29 UTC', undefined],
  ['2027-02-30 02:00 UTC', undefined],
  ['2027-06-01 02:00 UTC', undefined],
  ['24:01 UTC', undefined],
  ['now', undefined],
  ['in 1500ms', now + 2000],
])('the time %j is read as %j', (text, expected) =>
  expect(parseStartTime(text, now)).toEqual(
    expected === undefined ? { problem: expect.any(String) } : { atMs: expected, micros: 0 },
  ),
);

it('a time without UTC is one of this host', () => {
  expect(parseStartTime('2026-12-19 02:00', now)).toMatchObject({ atMs: new Date(2026, 11, 19, 2).getTime() });
});

it.each([
  ['the day before a day of 23 hours', '2026-03-28T23:30+01:00', '03:00', '2026-03-29T03:00+02:00'],
  ['the first hour of a day of 25 hours', '2026-10-25T00:30+02:00', '00:15', '2026-10-26T00:15+01:00'],
])('a time without a date is the next one on %s', (_, given, text, expected) => {
  const module = join(import.meta.dirname, '../../../../lib/units/time-input.ts');
  const code = `import { parseStartTime } from ${JSON.stringify(module)}; console.log(parseStartTime('${text}', Date.parse('${given}')).atMs)`;
  const options = { env: { ...process.env, TZ: 'Europe/Vienna' }, encoding: 'utf8' } as const;
  const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', code], options);
  expect(Number(printed)).toBe(Date.parse(expected));
});
