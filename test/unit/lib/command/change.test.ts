import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { setCurrentChange, type CurrentChange } from '../../../../lib/changes/current.ts';
import { performChange, type Change, type ChangeOptions, type Proposal } from '../../../../lib/command/change.ts';
import { OperationalError } from '../../../../lib/host/processes/exec.ts';

type Call = Partial<ChangeOptions> & Omit<Change, 'plan'> & { readonly typed?: string };

/** Performs a change whose looks find `proposals` in turn. Without `typed`, there is no terminal. */
async function perform(
  proposals: Proposal[],
  { typed, plan = false, yes = false, json = false, acceptLoss, ...change }: Call,
) {
  const seen = { out: '', err: '', journal: [] as unknown[] };
  const code = await performChange(
    { ...change, plan: () => proposals.shift() ?? Promise.reject(new OperationalError('no answer')) },
    { plan, yes, json, acceptLoss },
    {
      out: (text) => void (seen.out += text),
      err: (text) => void (seen.err += text),
      ask: typed === undefined ? undefined : () => Promise.resolve(typed === 'y'),
      line: typed === undefined ? undefined : () => Promise.resolve(typed),
      caller: 'root on db1',
      exec: ({ argv }) => {
        seen.journal.push(argv.at(-1));
        return Promise.resolve({ code: 0, stdout: '', stderr: '' });
      },
    },
  );
  return { code, ...seen };
}

const ran = 42;
const stop = { plan: ['db2 stops'], wait: 'no', run: () => Promise.resolve(ran) };
const byName = { prompt: 'Type r1: ', answer: 'r1' };

describe('a plan that loses data', () => {
  const lossy = { ...stop, loses: true };

  it.each([{ yes: true }, { typed: 'y' }])('is refused with %j', async (call) =>
    expect(await perform([lossy, lossy], call)).toMatchObject({ code: 2, journal: [] }),
  );

  it('runs with --accept-loss', async () =>
    expect(await perform([lossy], { yes: true, acceptLoss: true })).toMatchObject({ code: ran }));

  it('is refused if the loss has appeared during the question', async () =>
    expect(await perform([stop, lossy], { typed: 'y' })).toMatchObject({ code: 2, journal: [] }));
});

describe('performChange during another change', () => {
  const busy = { findConflict: () => Promise.resolve('cfha update by alice') } as CurrentChange;
  beforeEach(() => setCurrentChange(busy));
  afterEach(() => setCurrentChange(undefined));

  it('refuses the change', async () =>
    expect(await perform([stop], { yes: true })).toMatchObject({ code: 2, out: '' }));

  it('shows its plan, with a warning', async () =>
    expect(await perform([stop], { plan: true })).toMatchObject({
      code: 0,
      out: expect.stringContaining('db2 stops'),
      err: 'cfha: warning: another change is under way: cfha update by alice\n',
    }));
});

describe('performChange', () => {
  it.each<[Call, number]>([
    [{ yes: true }, ran],
    [{ typed: 'y' }, ran],
    [{ consent: 'implied', typed: 'n' }, ran],
    [{ consent: byName, typed: 'r1' }, ran],
    [{}, 2],
    [{ typed: 'n' }, 2],
    [{ consent: byName }, 2],
    [{ consent: byName, typed: 'y' }, 2],
    [{ plan: true, yes: true }, 0],
    [{ plan: true, consent: 'implied' }, 0],
    [{ yes: true, stopping: () => true }, 130],
  ])('with %j exits with %d, and logs only what runs', async (call, code) => {
    expect(await perform([stop, stop], call)).toMatchObject({
      code,
      out: '1. db2 stops\nClients wait: no\n',
      journal: code === ran ? ['confirmed by root on db1: db2 stops {"promotes":false}'] : [],
    });
  });

  it.each<Proposal>([
    { ...stop, plan: ['db1 stops'] },
    { ...stop, warnings: ['8 bytes are lost'] },
    { nothing: 'db2 is stopped' },
    { refused: 'db2 is the primary' },
  ])('runs nothing if the plan after the answer is %j', async (second) => {
    const { code, err } = await perform([stop, second], { typed: 'y' });
    expect(code).toBe(2);
    expect(err).toContain('has changed since the plan was shown');
  });

  it('runs the second proposal if its identity is the same', async () => {
    const second = { plan: ['db2 stops soon'], identity: 'db2', run: () => Promise.resolve(7) };
    expect((await perform([{ ...stop, identity: 'db2' }, second], { typed: 'y' })).code).toBe(7);
  });

  it.each<[Proposal, number, object]>([
    [{ ...stop, identity: 1, summary: 'stop' }, 0, { plan: ['db2 stops'], wait: 'no' }],
    [{ nothing: 'a' }, 0, { nothing: 'a' }],
    [{ refused: 'a', todo: 'b' }, 2, { refused: 'a', todo: 'b' }],
    [{ refused: 'a', code: 1, print: (report) => report('plan', { steps: 0 }, '') }, 1, { steps: 0 }],
  ])('prints %j as JSON', async (proposal, code, keys) => {
    const out = `${JSON.stringify({ event: 'plan', ...keys })}\n`;
    expect(await perform([proposal], { json: true, plan: true })).toMatchObject({ code, out, err: '' });
  });

  it('prints an operational error in one line', async () => {
    expect(await perform([], {})).toMatchObject({ code: 1, err: 'cfha: no answer\n' });
  });
});
