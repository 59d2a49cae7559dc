import { expect, it, jest } from '@jest/globals';
import type { ChangeOptions } from '../../../lib/command/change.ts';
import type { Hosts } from '../../../lib/host/hosts.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { performDrills, performUndo } from '../../../verify/drills/terminal.ts';
import type { VerificationResult } from '../../../verify/verification-result.ts';

const checked: VerificationResult = {
  subject: 'region',
  verdicts: [],
  drills: [],
  refused: undefined,
  changed: undefined,
  beganMs: 0,
  endedMs: 0,
};
const flags = { plan: false, yes: false, json: true, acceptLoss: true };

/** `looks`: the primary that each look finds, and an unlogged table. */
async function drill(options: Partial<ChangeOptions>, typed: string, looks: string[]) {
  let out = '';
  const run = jest.fn(() => Promise.resolve(checked));
  const code = await performDrills(
    {
      drills: [{ name: 'crash', breaks: 'the primary', clients: 'briefly' }],
      hosts: { names: [], hold: () => Promise.reject(new Error('no host')) },
      consent: { prompt: '', answer: 'r1' },
      plan: () => {
        const [heading, table = 'a'] = looks.shift()?.split(' ') ?? [];
        if (heading === undefined) throw new OperationalError('no answer');
        return Promise.resolve({ checked, ready: { heading, losses: [`${table} (${looks.length} MB)`], run } });
      },
      printReport: ({ refused }) => {
        out += refused ?? 'passed';
        return refused === undefined ? 0 : 2;
      },
    },
    { ...flags, ...options },
    { out: (text) => void (out += text), err: () => undefined, line: () => Promise.resolve(typed) },
  );
  return { code, out, runs: run.mock.calls.length };
}

it('drills run after the name or with --yes, and stdout has only the report', async () => {
  expect(await drill({}, 'r1', ['db1', 'db1'])).toEqual({ code: 0, out: 'passed', runs: 1 });
  expect(await drill({ yes: true }, '', ['db1'])).toEqual({ code: 0, out: 'passed', runs: 1 });
});

it('no drill runs after another name, a failover during the question, or an error', async () => {
  expect(await drill({}, 'y', ['db1', 'db1'])).toEqual({ code: 2, out: 'not confirmed', runs: 0 });
  expect(await drill({}, 'r1', ['db1', 'db2'])).toEqual({ code: 2, out: 'not confirmed', runs: 0 });
  expect(await drill({}, 'r1', ['db1'])).toEqual({ code: 2, out: '', runs: 0 });
});

it('no drill empties an unlogged table for --yes alone', async () => {
  expect(await drill({ yes: true, acceptLoss: false }, '', ['db1'])).toEqual({
    code: 2,
    out: expect.stringContaining('add --accept-loss'),
    runs: 0,
  });
});

it('no drill runs if it would empty another table than the plan has named', async () => {
  expect(await drill({}, 'r1', ['db1 a', 'db1 b'])).toMatchObject({ code: 2, runs: 0 });
});

it('--plan prints the drills and no report', async () => {
  expect(await drill({ plan: true, yes: true }, '', ['db1'])).toEqual({
    code: 0,
    out: expect.stringMatching(/^\{"event":"plan","plan":\["crash.*\}\n$/),
    runs: 0,
  });
});

it.each([
  [true, 0],
  [false, 1],
])('--undo asks nothing; with plan=%s it takes each step %d times', async (plan, times) => {
  const run = jest.fn<Hosts['run']>(() => Promise.resolve({ code: 0, stdout: '', stderr: '' }));
  const dropSchema = jest.fn(() => Promise.resolve());
  const output = { out: () => undefined, err: () => undefined };
  expect(await performUndo({ hosts: { names: ['db1'], run }, dropSchema }, { ...flags, plan }, output)).toBe(0);
  expect(run).toHaveBeenCalledTimes(times);
  expect(dropSchema).toHaveBeenCalledTimes(times);
});
