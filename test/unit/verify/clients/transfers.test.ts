import { expect, test } from '@jest/globals';
import {
  accountCount,
  findTransferProblems,
  summarizeTransfers,
  type Transfer,
} from '../../../../verify/measure/transfers.ts';

const history = [
  ['old', 'acknowledged'],
  ['old', 'acknowledged'],
  ['old', 'uncertain'],
  ['', 'failed'],
  ['new', 'acknowledged'],
] as const;
const transfers = history.map(([server, outcome], n): Transfer => ({
  n: n + 1,
  client: 0,
  accounts: [0, 1],
  amount: 1,
  server,
  outcome,
}));

test.each([
  ['all acknowledged', [1, 2, 5], false, ''],
  ['also one without an answer', [1, 2, 3, 5], false, ''],
  ['the last before the crash is lost, in mode async', [1, 5], true, ''],
  ['the same in mode sync', [1, 5], false, '1 acknowledged transfers are lost'],
  ['an earlier one is lost', [2, 5], true, '1 acknowledged transfers are lost'],
  ['one after the crash is lost', [1, 2], true, '1 acknowledged transfers are lost'],
  ['one without a commit', [1, 2, 4, 5], true, '1 transfers are stored without a commit, or twice'],
])('the ledger: %s', (_, ledger, mayLose, problem) => {
  const balances = Array.from({ length: accountCount }, (_, n) => [-ledger.length, ledger.length][n] ?? 0);
  expect(findTransferProblems(summarizeTransfers(transfers, { ledger, balances }), mayLose).join()).toBe(problem);
});
