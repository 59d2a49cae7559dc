import { describe, expect, test } from '@jest/globals';
import { countsLine, countsOfOutput, findUnpassed, judged, sum } from '../../harness/suite/counts.ts';

describe('counts', () => {
  test('the last such line of an output counts', () => {
    const lines = ['Tests: 1 passed, 0 failed', 'Tests: 7 passed, 2 failed', 'bye'];
    expect(countsOfOutput(lines)).toEqual({ passed: 7, failed: 2, skipped: 0 });
  });

  test('a line with more around it is no counts line', () => {
    expect(countsOfOutput(['all Tests: 7 passed, 2 failed'])).toBeUndefined();
  });

  test('a part without counts, with none, or with a better count than exit code has failed', () => {
    expect(judged(undefined, 0)).toEqual({ passed: 0, failed: 1, skipped: 0 });
    expect(judged({ passed: 0, failed: 0, skipped: 0 }, 0)).toEqual({ passed: 0, failed: 1, skipped: 0 });
    expect(judged({ passed: 5, failed: 0, skipped: 0 }, 1)).toEqual({ passed: 5, failed: 1, skipped: 0 });
    expect(judged({ passed: 5, failed: 2, skipped: 0 }, 1)).toEqual({ passed: 5, failed: 2, skipped: 0 });
    expect(judged({ passed: 5, failed: 0, skipped: 0 }, 0)).toEqual({ passed: 5, failed: 0, skipped: 0 });
  });

  test('the line every run ends with can be read back', () => {
    const counts = sum([
      { passed: 1, failed: 0, skipped: 0 },
      { passed: 2, failed: 3, skipped: 4 },
    ]);
    expect(countsOfOutput([countsLine(counts)])).toEqual({ passed: 3, failed: 3, skipped: 4 });
  });
});

test('failed and skipped tests are found in an output, each with its explanation', () => {
  const lines = [
    'ok   a (1 s)',
    '     fine',
    'FAIL b (2 s)',
    '     5 is not 4',
    'ok   c (1 s)',
    'SKIP d (3 s)',
    'Tests: 2 passed, 2 failed',
  ];
  expect(findUnpassed(lines)).toEqual(['FAIL b (2 s)', '     5 is not 4', 'SKIP d (3 s)']);
});
