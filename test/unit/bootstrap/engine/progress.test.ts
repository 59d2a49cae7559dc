import { afterAll, describe, expect, it, jest } from '@jest/globals';
import { createActivity } from '../../../../bootstrap/engine/output/activity.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { splitIntoLines } from '../../../../bootstrap/engine/progress.ts';

jest.useFakeTimers();
afterAll(() => void jest.useRealTimers());

it('a pipe gets a line after a long silence, and none after the end', () => {
  const lines: string[] = [];
  const activity = createActivity({ err: (line) => lines.push(line.trim()) });
  activity.show('first');
  jest.advanceTimersByTime(19_000);
  activity.show('second');
  jest.advanceTimersByTime(50_000);
  activity.end();
  expect([lines, jest.getTimerCount()]).toEqual([['second: running for 20 s', 'second: running for 60 s'], 0]);
});

it('a terminal gets one line that changes, and is empty at the end', () => {
  const shown: string[] = [];
  const activity = createActivity({ err: () => shown.push('a line'), showLiveLine: (text) => shown.push(text.trim()) });
  activity.show('copy');
  jest.advanceTimersByTime(20_000);
  activity.end();
  expect(shown.slice(-3)).toEqual(['19 s: copy', '20 s: copy', '']);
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
