import { expect, it } from '@jest/globals';
import type { Hosts } from '../../../../lib/host/hosts.ts';
import { withDrillMark } from '../../../../verify/region/return-hold.ts';
import { aView } from '../../operate/roles/pretend-view.ts';

const preferring = { 'cfha-preferred-primary': 'db1' };

it.each([
  { meta: {}, code: 0, order: 'drills', error: 'a drill broke' },
  { meta: preferring, code: 0, order: 'touch drills rm', error: 'a drill broke' },
  { meta: preferring, code: 1, order: 'touch rm log', error: 'cannot be written: db1: full' },
])('marks the drills only in a region with a preferred primary: $order', async ({ meta, code, order, error }) => {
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
