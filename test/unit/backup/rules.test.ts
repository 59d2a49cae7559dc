import { expect, it } from '@jest/globals';
import { findDueWork, type ScheduleFacts } from '../../../backup/rules/schedule.ts';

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
  isCutOff: false,
  nowMs,
};

it.each<[string, Partial<ScheduleFacts>, string]>([
  ['after the backup of the day', {}, ''],
  ['after a missed hour', { backup: ago(24) }, 'backup'],
  ['after a failed backup', { backup: ago(1, 'full') }, 'backup'],
  ['after a failover with a gap', { isCutOff: true }, 'backup'],
  ['on another node after such a failover', { node: 'db3', isCutOff: true }, ''],
  ['a week after the proof', { proof: ago(168) }, 'proof'],
  ['a day after a failed proof', { proof: ago(24, 'full') }, 'proof'],
  ['on the second standby', { node: 'db3', backup: undefined, proof: undefined }, ''],
  ['on the primary', { node: 'db1', backup: undefined, proof: undefined }, 'marker'],
  ['on a primary without a standby', { node: 'db1', standbys: [], backup: undefined }, 'backup,marker'],
])('the timer %s', (_, facts, due) => {
  const work = Object.entries(findDueWork({ ...quiet, ...facts }, { from: 'standby', hour: 1 }));
  expect(work.flatMap(([name, isDue]) => (isDue ? name : [])).join()).toBe(due);
});
