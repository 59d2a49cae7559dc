import { expect, it } from '@jest/globals';
import { z } from 'zod';
import { parseCallAnswer } from '../../../../../lib/host/node-calls/call.ts';

const parse = (stdout: string) =>
  parseCallAnswer({ name: 'any', answer: z.unknown() }, { code: 0, stdout, stderr: '' });

it.each(['', 'Welcome\n', '\u001b]0;{db1}\u0007'])('the answer is found after %j from a login shell', (printed) => {
  expect(parse(`${printed}{"answer":{"answer":{}}}\n`)).toEqual({ answer: {} });
  expect(parse(`${printed}{}\n`)).toBeUndefined();
});

it('a part of an answer is refused', () => {
  expect(() => parse('{"answer":{"files":{}')).toThrow('incomplete');
});

it.each([
  ['10 %\nthe disk is full\n', 'the disk is full'],
  [
    '10 %\ncfha: internal error: TypeError\n    at look\nReport it.\n',
    'internal error: TypeError\n    at look\nReport it.',
  ],
])('a failure is reported without the progress before it: %j', (stderr, message) => {
  expect(() => parseCallAnswer({ name: 'any', answer: z.unknown() }, { code: 1, stdout: '', stderr })).toThrow(
    expect.objectContaining({ message }),
  );
});
