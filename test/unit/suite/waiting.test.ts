import { describe, expect, it } from '@jest/globals';
import { staysWhile } from '../../harness/waiting.ts';

describe('staysWhile', () => {
  const watch = (question: () => Promise<boolean | undefined>) =>
    staysWhile('calm', question, () => Promise.resolve(7));

  it('returns the result of the work', () => expect(watch(() => Promise.resolve(true))).resolves.toBe(7));

  it.each([
    ['did not stay', () => Promise.resolve(false)],
    ['the probe has never answered', () => Promise.resolve(undefined)],
    ['no connection', () => Promise.reject(new Error('no connection'))],
  ])('fails with: %s', (message, question) => expect(watch(question)).rejects.toThrow(message));
});
