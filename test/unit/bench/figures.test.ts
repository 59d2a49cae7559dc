import { describe, expect, test } from '@jest/globals';
import { combineBenches, figure, findExitCode, median, missed, reportTable } from '../../harness/figures.ts';
import { readExecve } from '../../harness/region/captured-call.ts';
import { countStarted } from '../../tools/bench/monitor.ts';

describe('figures', () => {
  test('a median of an even number is between the two in the middle', () => {
    expect(median([4, 1, 3, 2])).toBe(2.5);
    expect(median([3, 1, 2])).toBe(2);
  });

  test('a figure without a goal carries none', () => {
    expect(figure({ name: 'a', unit: 's' }, [1, 1], [4, 4])).toEqual({
      name: 'a',
      unit: 's',
      ours: 1,
      upstream: 4,
      ratio: 0.25,
      n: 2,
    });
  });

  test('a goal that is missed says so', () => {
    const goal = { text: 'ratio at most 0.25', met: ({ ratio }: { ratio: number }) => ratio <= 0.25 };
    const report = { bench: 'b', figures: [figure({ name: 'a', unit: 's', goal }, [2], [4])] };
    expect(missed(report)).toHaveLength(1);
    expect(reportTable(report)).toMatch(/a\s+2 s\s+4 s\s+0\.5\s+1\s+ratio at most 0\.25: MISSED/);
    expect(findExitCode(report)).toBe(1);
  });

  test('a bench that fails is named, and the next one still runs', async () => {
    const figures = [{ name: 'a', unit: 's', ours: 1, n: 1, peers: { patroni: 4 } }];
    const report = await combineBenches('all', [
      ['first', () => Promise.reject(new Error('no disk'))],
      ['second', () => Promise.resolve({ bench: 'second', figures })],
    ]);
    expect(report).toEqual({ bench: 'all', figures, unmeasured: [{ name: 'first', reason: 'no disk' }] });
    expect(reportTable(report)).toMatch(/a\s+1 s\s+1\s+patroni 4 s \(0\.25\)\nfirst: NOT MEASURED: no disk$/);
    expect(findExitCode(report)).toBe(2);
    expect(findExitCode({ bench: 'second', figures })).toBe(0);
  });
});

describe('what strace prints', () => {
  test('threads, attempts that failed and second halves of calls are no started processes', () => {
    const lines = [
      '10 clone3({flags=CLONE_VM|CLONE_THREAD|CLONE_SYSVSEM, exit_signal=0}, 88) = 11',
      '10 vfork( <unfinished ...>',
      '10 <... vfork resumed>) = 12',
      '12 clone(child_stack=NULL, flags=CLONE_CHILD_SETTID|SIGCHLD) = 13',
      '12 fork() = -1 EAGAIN (Resource temporarily unavailable)',
    ];
    expect(countStarted(lines)).toBe(2);
  });

  test('an execve is read with its arguments and environment', () => {
    const hex = (text: string) =>
      `"${[...Buffer.from(text)].map((byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('')}"`;
    const line = `[pid 7] execve(${hex('/a/pg')}, [${hex('/a/pg')}, ${hex('monitor')}], [${hex('OCF_X=a "b]"=c')}, ${hex('E=')}]) = 0`;
    expect(readExecve(line)).toEqual({ argv: ['/a/pg', 'monitor'], env: { OCF_X: 'a "b]"=c', E: '' } });
  });

  test('another line is no execve', () => {
    expect(readExecve('[pid 7] exited with 0')).toBeUndefined();
  });
});
