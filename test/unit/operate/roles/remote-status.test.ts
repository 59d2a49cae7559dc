import { describe, expect, it, jest } from '@jest/globals';
import type { Hosts } from '../../../../lib/host/hosts.ts';
import type { Result } from '../../../../lib/host/processes/exec.ts';
import {
  findWorstExitCode,
  remoteStatusCommand,
  type RemoteRegion,
} from '../../../../status/present/remote/remote-status.ts';
import { createSshRegion } from '../../../../status/present/remote/ssh-region.ts';

const answer = (code: number, stdout: string, stderr = ''): Result => ({ code, stdout, stderr });
const dark: Result = { code: undefined, stdout: '', stderr: '', failure: 'timed out' };

/** A region whose nodes give these answers. */
const region = (name: string, answers: Readonly<Record<string, Result>>): RemoteRegion =>
  createSshRegion({
    region: name,
    names: Object.keys(answers),
    run: (node) => Promise.resolve(answers[node] ?? dark),
  });

async function show(regions: readonly RemoteRegion[], json = false) {
  const printed = { out: '', err: '' };
  const code = await remoteStatusCommand(
    regions,
    { json },
    { out: (text) => void (printed.out += text), err: (text) => void (printed.err += text) },
  );
  return { code, ...printed };
}

const healthy = JSON.stringify({ code: 0, primary: 'db2', todo: 'nothing' });

describe('cfha status with region files', () => {
  it('prints the report of the first node that answers', async () => {
    const found = await show([region('dc1', { db1: dark, db2: answer(3, 'Writable: yes\n') })]);
    expect(found).toEqual({ code: 3, out: 'Writable: yes\n', err: '' });
  });

  it('prints one line for each of several regions, and the worst code', async () => {
    const dc2 = answer(4, JSON.stringify({ code: 4, primary: null, todo: 'wait: no action is needed' }));
    const found = await show([region('dc1', { db1: answer(0, healthy) }), region('dc2', { db3: dc2 })]);
    expect(found.code).toBe(4);
    expect(found.out).toMatch(
      /^dc1 +healthy +primary db2\ndc2 +NOT WRITABLE +no primary; wait: no action is needed\n$/,
    );
  });

  it('prefers a report with a warning to a healthy one', async () =>
    expect((await show([region('dc1', { db1: answer(0, ''), db2: answer(3, '') })])).code).toBe(3));

  it('is not healthy while a node sends no report', async () => {
    const { code, out } = await show([region('dc1', { db1: answer(0, healthy), db2: dark })], true);
    expect([code, JSON.parse(out)]).toMatchObject([
      3,
      { code: 3, warnings: [{ code: 'ENDPOINT_SILENT', node: 'db2' }] },
    ]);
  });

  it('names the cause if no node answers', async () => {
    const found = await show([region('dc1', { db1: dark, db2: answer(255, '', 'Connection refused\n') })]);
    expect(found).toMatchObject({ code: 1, out: '' });
    expect(found.err).toMatch(/dc1: no node answers: .*db1: timed out/);
    expect(found.err).toContain('db2: Connection refused');
  });

  it.each([
    [
      'is slow',
      undefined,
      answer(0, ''),
      1,
      /still waiting for db1 \(5 s\)[^]*in time: db1: slow: ssh works.* 30 s; --timeout/,
    ],
    ['is lost', undefined, dark, 1, /no node answers: db1: timed out/],
    ['gets more time', 60, answer(0, ''), 0, /still waiting for db1 \(35 s\)\n$/],
  ])('says so if a node that needs 40 s %s', async (...[, timeout, login, code, says]) => {
    jest.useFakeTimers();
    const run: Hosts['run'] = (_, { argv, timeoutMs = 0 }) =>
      new Promise((resolve) => {
        if (argv[0] === 'true') resolve(login);
        else setTimeout(resolve, Math.min(timeoutMs, 40_000), timeoutMs < 40_000 ? dark : answer(0, ''));
      });
    let notes = '';
    const shown = show([
      createSshRegion({ region: 'dc1', names: ['db1'], run }, { timeout, err: (text) => void (notes += text) }),
    ]);
    await jest.advanceTimersByTimeAsync(120_000).finally(() => jest.useRealTimers());
    expect((await shown).code).toBe(code);
    expect(notes + (await shown).err).toMatch(says);
  });

  it('prints JSON with the name of the region', async () => {
    const { out } = await show([region('dc1', { db1: answer(0, healthy) })], true);
    expect(JSON.parse(out)).toMatchObject({ region: 'dc1', reported_by: 'db1', code: 0, primary: 'db2' });
  });

  it.each([
    [[0, 3, 0], 3],
    [[3, 1], 1],
    [[1, 4], 4],
    [[0], 0],
  ])('%j is %d together', (codes, worst) => expect(findWorstExitCode(codes)).toBe(worst));
});
