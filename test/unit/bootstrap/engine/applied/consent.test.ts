import { expect, it } from '@jest/globals';
import { findUnconfirmedChange } from '../../../../../bootstrap/engine/goal-run.ts';

const change = { key: 'postgres.settings.work_mem', before: '4MB', after: '32MB' };
const shown = { subject: 'region dc1', changes: [change], differences: [], effects: [], goals: [] };

it.each([
  [{ changes: [{ ...change, before: '64MB' }] }, 'PLAN_CHANGED'],
  [{ effects: ['db1 restarts'] }, 'PLAN_CHANGED'],
  [{ differences: ['db2: a file has the wrong mode'] }, undefined],
])('a plan that has %j after the answer gives %s', (news, code) => {
  expect(findUnconfirmedChange(shown, { ...shown, ...news })?.code).toBe(code);
});
