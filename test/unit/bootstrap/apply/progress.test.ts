import { afterAll, describe, expect, it, jest } from '@jest/globals';
import { localExec } from '../../../../lib/host/processes/local.ts';
import { reportWhileRunning, splitIntoLines } from '../../../../bootstrap/apply/progress.ts';

jest.useFakeTimers();
afterAll(() => void jest.useRealTimers());

it.each([
  [4, []],
  [210, [5, 10, 20, 40, 80, 140, 200]],
])('work of %d s is reported at %j, and never after its end', async (seconds, expected) => {
  const reports: number[] = [];
  const work = new Promise((resolve) => setTimeout(() => resolve('result'), seconds * 1000));
  const result = reportWhileRunning(work, (elapsed) => reports.push(elapsed));
  await jest.advanceTimersByTimeAsync(1_000_000);
  expect([await result, reports]).toEqual(['result', expected]);
});

it('a failure ends the reports', async () => {
  await expect(reportWhileRunning(Promise.reject(new Error('lost')), () => undefined)).rejects.toThrow('lost');
  expect(jest.getTimerCount()).toBe(0);
});

describe('the progress of a command', () => {
  it('is shown in whole lines, without control characters', () => {
    const lines: string[] = [];
    const receive = splitIntoLines((line) => lines.push(line));
    for (const part of ['copy', 'ing\n\n1 of 2\r2 \u001bof', ' 2\nunfinished']) receive(part);
    expect(lines).toEqual(['copying', '1 of 2', '2  of 2']);
  });

  it('comes from the standard error, which the result still has', async () => {
    jest.useRealTimers();
    const lines: string[] = [];
    const onErrorOutput = splitIntoLines((line) => lines.push(line));
    const result = await localExec({ argv: ['sh', '-c', 'echo copying >&2; echo done'], onErrorOutput });
    expect([lines, result]).toEqual([['copying'], { code: 0, stdout: 'done\n', stderr: 'copying\n' }]);
  });
});
