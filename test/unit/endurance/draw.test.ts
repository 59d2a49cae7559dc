import { expect, it } from '@jest/globals';
import { drawLife } from '../../suites/endurance/draw.ts';
import { commands, upgrade } from '../../suites/endurance/events/commands.ts';
import { faults } from '../../suites/endurance/events/faults.ts';

it('forty events have each fault and each command', () => {
  expect(drawLife(7, { count: 40, mode: 'sync' }).events).toEqual(expect.arrayContaining([...faults, ...commands]));
});

it.each([
  [13, { from: 13, to: 14 }, 20],
  [17, { from: 17, to: 18 }, 20],
  [18, { from: 17, to: 18 }, 2],
] as const)('a life on PostgreSQL %i has its twenty events there, and one upgrade', (version, versions, position) => {
  const { shape, events } = drawLife(7, { count: 20, mode: 'sync', version });
  expect(shape).toMatchObject(versions);
  expect([events.length, events.indexOf(upgrade), events.lastIndexOf(upgrade)]).toEqual([23, position, position]);
});

it('a seed repeats its life, and the seeds draw six versions', () => {
  const lives = Array.from({ length: 100 }, (_, seed) => drawLife(seed, { count: 10, mode: 'sync' }));
  expect(drawLife(3, { count: 10, mode: 'sync' })).toEqual(lives[3]);
  expect(new Set(lives.map(({ shape, events }) => `${shape.from} ${events.indexOf(upgrade)}`)).size).toBe(6);
});
