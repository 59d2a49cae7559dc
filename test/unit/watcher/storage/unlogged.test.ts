import { expect, it } from '@jest/globals';
import { describeUnloggedLoss } from '../../../../lib/postgres/server/unlogged.ts';

it('does not claim that unlogged tables exist after a failed survey', () => {
  expect(describeUnloggedLoss({ tables: [], failures: ['app: refused'] }).join()).toMatch(
    /^any unlogged .*app: refused/,
  );
});
