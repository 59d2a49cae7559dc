import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { findPassword, formatPassfileLine } from '../../../../../lib/postgres/client/passfile.ts';

const wanted = { host: 'localhost', port: '5432', database: 'postgres', user: 'monitor' };

describe('the password file', () => {
  it('returns the password of the first matching line', () => {
    const text = '# a comment\n*:5432:replication:replicator:no\nlocalhost:5432:*:monitor:first\n*:*:*:*:second\n';
    expect(findPassword(text, wanted)).toBe('first');
    expect(findPassword(text, { ...wanted, user: 'other' })).toBe('second');
    expect(findPassword('*:5433:*:*:x\n', wanted)).toBeUndefined();
  });

  it('reads back what is written, also after any comment and with CRLF', async () => {
    const word = fc.string({ unit: fc.constantFrom(...Array.from(' \t:\\*#aü\u2028')), minLength: 1 });
    const property = fc.property(
      fc.tuple(word, word, word),
      fc.constantFrom('', '\n', '\r\n'),
      ([comment, user, password], end) => {
        const text = `#${comment}\n${formatPassfileLine({ user, password }).replace('\n', end)}`;
        expect(findPassword(text, { ...wanted, user })).toBe(password);
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 300 });
  });

  it('is not written with a line break in a password', () => {
    expect(() => formatPassfileLine({ password: 'a\nb' })).toThrow('line break');
  });

  it('returns undefined without a complete line', () => {
    for (const text of ['', 'a:b', '*:*:*:monitor', '\\', 'a:b:c:d:e:f'])
      expect(findPassword(text, wanted)).toBeUndefined();
  });
});
