import { expect, it } from '@jest/globals';
import type { Hosts } from '../../../../lib/host/hosts.ts';
import { withDrillMark } from '../../../../verify/region/drill-mark.ts';
import { aView } from '../pretend-view.ts';

const preferring = { 'cfha-preferred-primary': 'db1' };

it.each([
  [{}, 0, 'drills', 'a drill broke'],
  [preferring, 0, 'touch drills rm', 'a drill broke'],
  [preferring, 1, 'touch rm log', 'cannot be written: db1: full'],
])('with %j and scripts that exit with %i, the order is: %s', async (meta, code, order, error) => {
  const story: string[] = [];
  const run: Hosts['run'] = (_, { input }) => {
    story.push(/touch|rm/.exec(String(input))?.[0] ?? '');
    return Promise.resolve({ code, stdout: '', stderr: 'full' });
  };
  const drills = () => {
    story.push('drills');
    return Promise.reject(new Error('a drill broke'));
  };
  const context = { hosts: { names: ['db1'], run }, log: () => void story.push('log') };
  await expect(withDrillMark(context, aView({ meta }), drills)).rejects.toThrow(error);
  expect(story.join(' ')).toBe(order);
});
