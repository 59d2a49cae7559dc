import { expect, it } from '@jest/globals';
import type { FenceEvent } from '../../../../../lib/pacemaker/fencing/history.ts';
import { countsAsFenced } from '../../../../../watcher/act/fencing/survivor.ts';

const fenced: FenceEvent = {
  action: 'reboot',
  target: 'db1',
  status: 'success',
  endedMs: 20_000,
  client: 'pacemaker-controld.1',
  origin: 'db2',
};

it.each<[string, FenceEvent[], boolean]>([
  ['a fencing since the loss', [fenced], true],
  ['only a short cut of the network', [{ ...fenced, endedMs: 5000 }], false],
  ['a failed fencing', [{ ...fenced, status: 'failed' }], false],
  ['a second fencing already', [fenced, { ...fenced, client: 'stonith_admin.cfha-survivor.7' }], false],
])('a returning node after %s', (_, events, isFencedAgain) => {
  expect(countsAsFenced(events, 10_000)).toBe(isFencedAgain);
});
