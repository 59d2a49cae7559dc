import { expect, it } from '@jest/globals';
import { findDueWork, type ScheduleFacts } from '../../../backup/rules/schedule.ts';
import { formatTarget, parseTarget } from '../../../backup/rules/target.ts';

it.each([
  ['latest', 'latest'],
  ['3/A1000060', '3/A1000060'],
  ['before_upgrade', 'before_upgrade'],
  ['2026-12-19 14:30+01', '2026-12-19 13:30:00+00'],
  ['2026-12-19T14:30:05.123456 UTC', '2026-12-19 14:30:05.123456+00'],
  ['2026-12-19 14:30:05.00001Z', '2026-12-19 14:30:05.000010+00'],
  ['2026-12-19 14:30:05.5Z', '2026-12-19 14:30:05.500+00'],
  ...['', '14:30', '2026-12-19', '2026-02-30 10:00', '2026-12-19 25:00', "x'y"].map((text) => [text, 'refused']),
])('--to "%s" is %s', (text, expected) => {
  const target = parseTarget(text);
  expect(target === undefined ? 'refused' : formatTarget(target)).toBe(expected);
});

const nowMs = new Date(2026, 11, 19, 0, 0, 5).getTime();
const ago = (hours: number, problem?: string) => ({
  endedAt: nowMs / 1000 - hours * 3600,
  succeededAt: nowMs / 1000 - hours * 3600,
  problem,
});
const quiet: ScheduleFacts = {
  node: 'db2',
  primary: 'db1',
  standbys: ['db2', 'db3'],
  backup: ago(22),
  proof: ago(100),
  nowMs,
};

it.each<[string, Partial<ScheduleFacts>, string]>([
  ['after the backup of the day', {}, ''],
  ['after a missed hour', { backup: ago(24) }, 'backup'],
  ['after a failed backup', { backup: ago(1, 'full') }, 'backup'],
  ['a week after the proof', { proof: ago(168) }, 'proof'],
  ['a day after a failed proof', { proof: ago(24, 'full') }, 'proof'],
  ['on the second standby', { node: 'db3', backup: undefined, proof: undefined }, ''],
  ['on the primary', { node: 'db1', backup: undefined, proof: undefined }, 'marker'],
  ['on a primary without a standby', { node: 'db1', standbys: [], backup: undefined }, 'backup,marker'],
])('the timer %s', (_, facts, due) => {
  const work = Object.entries(findDueWork({ ...quiet, ...facts }, { from: 'standby', hour: 1 }));
  expect(work.flatMap(([name, isDue]) => (isDue ? name : [])).join()).toBe(due);
});
