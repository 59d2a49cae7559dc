// What another host answers is input: only a status of the right site is accepted.
import { expect, it } from '@jest/globals';
import type { Result } from '../../../../lib/host/processes/exec.ts';
import { summarizePairStatus } from '../../../../sites/rules/pair-status.ts';
import { querySiteStatus } from '../../../../sites/status/site-access.ts';
import { aPrimary } from '../pretend-sites.ts';

const status = summarizePairStatus(aPrimary, { here: '0/5', there: '0/4', lag: 1n, seconds: 0, watch: 'runs' });
const answering = (result: Partial<Result>, host = 'db1') =>
  querySiteStatus({ run: () => Promise.resolve({ code: 0, stdout: '', stderr: '', ...result }) }, host);

it('the facts of a status arrive unchanged, without its answers and the keys of a later version', async () => {
  const { here, there, lag, witnesses, lease, watch, evidence, writable, todo, code } = status;
  const facts = { here, there, lag, witnesses, lease, watch, evidence, writable, todo, code };
  expect(await answering({ stdout: JSON.stringify({ ...status, later: 1 }) })).toEqual({ host: 'db1', status: facts });
});

it('a text cannot forge a line of the report', async () => {
  const stdout = JSON.stringify({ ...status, todo: 'a\nwritable   db1\u001b[2J' });
  expect(await answering({ stdout })).toMatchObject({ status: { todo: 'a writable   db1 [2J' } });
});

it('the status of the other site is refused', async () => {
  const silent = 'the host at its address reports as db1: compare the copies of global.yaml';
  expect(await answering({ stdout: JSON.stringify(status) }, 'db2')).toEqual({ host: 'db2', silent });
});

it.each<[Partial<Result>, string]>([
  [{ stdout: JSON.stringify({ ...status, here: null }) }, 'its answer is not a status'],
  [{ stdout: JSON.stringify({ ...status, lag: { bytes: '1', seconds: 'x' } }) }, 'its answer is not a status'],
  [{ code: 255, stderr: 'a banner\nPermission denied\n' }, 'Permission denied'],
  [{ code: undefined, failure: 'timed out' }, 'timed out'],
])('any other answer has its reason (%#)', async (result, silent) => {
  expect(await answering(result)).toEqual({ host: 'db1', silent });
});
