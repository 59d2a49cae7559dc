// spawn.ts and long-running.ts with real programs.
import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import type { Argv } from '../../../../../lib/host/processes/exec.ts';
import { followLines } from '../../../../../lib/host/processes/long-running.ts';
import { findProcess, sendSignal } from '../../../../../lib/host/processes/processes.ts';
import { createSpawnExec, localExec } from '../../../../../lib/host/processes/spawn.ts';
import { becomesTrue } from '../../../../harness/waiting.ts';

test('programs that end at the same time each have their whole output', async () => {
  const exec = createSpawnExec();
  const text = 'x'.repeat(60_000); // as much as a pipe holds: its writer has ended before anybody reads
  for (let round = 0; round < 40; round++) {
    const results = await Promise.all(
      Array.from({ length: 8 }, () => exec({ argv: ['sh', '-c', 'cat; echo end >&2'], input: text })),
    );
    const found = results.map(({ code, stdout, stderr }) => ({ code, read: stdout.length, stderr }));
    expect(found).toEqual(found.map(() => ({ code: 0, read: text.length, stderr: 'end\n' })));
  }
});

test('a program that ends is not waited for by what it leaves behind', async () => {
  const began = Date.now();
  const result = await createSpawnExec()({ argv: ['sh', '-c', 'sleep 20 & echo "$!"'] });
  process.kill(Number(result.stdout));
  expect(result).toMatchObject({ code: 0, stdout: expect.stringMatching(/^\d+\n$/) });
  expect(Date.now() - began).toBeLessThan(10_000);
});

test('a program that takes longer than it may is killed, and one that is not there is not found', async () => {
  const exec = createSpawnExec();
  expect(await exec({ argv: ['sh', '-c', 'echo ready; exec sleep 20'], timeoutMs: 300 })).toEqual({
    code: undefined,
    failure: 'timed out',
    stdout: 'ready\n',
    stderr: '',
  });
  expect(await exec({ argv: ['/no/such/program'] })).toMatchObject({ code: undefined, failure: 'not found' });
});

test.each([
  ['in the same session, as the child of flock', 'sleep 20 & echo "$!"; wait'],
  ['in another session, as a shared connection of ssh', 'setsid sleep 20 & echo "$!"; wait'],
])('the time limit holds while the output is kept open %s', async (_, script) => {
  const began = Date.now();
  const { failure, stdout } = await localExec({ argv: ['sh', '-c', script], timeoutMs: 1000 });
  const left = findProcess(Number(stdout));
  if (left !== undefined) sendSignal(left, 'SIGKILL');
  expect(failure).toBe('timed out');
  expect(Date.now() - began).toBeLessThan(10_000);
});

test('the child of a program does not outlive the time limit', async () => {
  const { stdout } = await localExec({ argv: ['sh', '-c', 'sleep 20 & echo "$!"; wait'], timeoutMs: 1000 });
  expect(stdout).toMatch(/^\d+\n$/);
  expect(await becomesTrue(() => findProcess(Number(stdout)) === undefined, { seconds: 10 })).toBe(true);
});

test('a file follows the text of the input, and a file that cannot be read is no empty input', async () => {
  const argv = ['cat'] as const;
  expect(await localExec({ argv, input: 'first\n', inputFile: '/etc/passwd' })).toMatchObject({
    code: 0,
    stdout: `first\n${readFileSync('/etc/passwd', 'utf8')}`,
  });
  expect(await localExec({ argv, inputFile: '/no/such/file' })).toMatchObject({
    code: undefined,
    stderr: expect.stringContaining('/no/such/file'),
  });
});

test('the lines of a program are followed until it fails, or until a signal ends it', async () => {
  const stop = new AbortController();
  const follow = (argv: Argv) => Array.fromAsync(followLines(argv, stop.signal));
  expect(await follow(['seq', '2'])).toEqual(['1', '2']);
  await expect(follow(['false'])).rejects.toThrow('false has ended with 1');
  await expect(follow(['/no/such/program'])).rejects.toThrow('ENOENT');
  let pid = 0;
  await expect(async () => {
    for await (const line of followLines(['sh', '-c', 'echo $$; exec sleep 20'], stop.signal)) {
      pid = Number(line);
      stop.abort(new Error('stopped'));
    }
  }).rejects.toThrow('stopped');
  expect(await becomesTrue(() => findProcess(pid) === undefined, { seconds: 10 })).toBe(true);
});
