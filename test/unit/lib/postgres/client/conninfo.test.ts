import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { formatConninfo, parseConninfo, parseConninfoOrEmpty } from '../../../../../lib/postgres/client/conninfo.ts';

const awkward = fc.string({ unit: fc.constantFrom(...Array.from(' \t\n\u00A0\'"\\=%:@/?&[],aü')) });

describe('a connection string', () => {
  it.each([
    ["password=it's port = 1", { password: "it's", port: '1' }],
    ["host='a'port=1 host=b\\ ", { host: 'b ', port: '1' }],
    ['postgres://a:p%40+@h:1,[::1]/d', { user: 'a', password: 'p@+', host: 'h,::1', port: '1,', dbname: 'd' }],
  ])('%j is read', (text, pairs) => {
    expect(parseConninfo(text)).toEqual(pairs);
  });

  it.each(["password= 'canary", 'password=a canary', 'postgres://a:canary%@h'])(
    '%j is refused without its password',
    (text) => {
      expect(() => parseConninfo(text)).toThrow(/^the connection (?!.*canary)/);
    },
  );

  it('reads back equal', async () => {
    const property = fc.property(awkward, awkward, (user, password) => {
      expect(parseConninfo(formatConninfo({ user, password }))).toEqual({ user, password });
    });
    await fc.assert(property, { seed: 1, numRuns: 300 });
  });

  it('of any characters is read or refused, and keeps its meaning when it is written again', async () => {
    const property = fc.property(fc.constantFrom('', 'host=', 'postgres://'), awkward, (start, rest) => {
      const { host = '' } = parseConninfoOrEmpty(start + rest);
      expect(parseConninfo(formatConninfo({ host }))).toEqual({ host });
    });
    await fc.assert(property, { seed: 1, numRuns: 300 });
  });
});
