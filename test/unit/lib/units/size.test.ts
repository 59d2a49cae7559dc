import { expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { formatSize, parseSize } from '../../../../lib/units/size.ts';

it.each(['2GB', '2 GB', '2gb', '2G', '2GiB', ' 2048MB ', '2097152kB', '2147483648 bytes'])('%j is 2 GB', (text) => {
  expect(parseSize(text)).toBe(2 ** 31);
});

it.each(['', '2', 'GB', '-2GB', '1,5GB', '2Gbit', `${'9'.repeat(400)}B`])('%j is no size', (text) => {
  expect(parseSize(text)).toBeUndefined();
});

it.each([
  [0, '0 bytes'],
  [1023, '1023 bytes'],
  [1536, '1.5 kB'],
  [2 ** 20 - 1, '1 MB'],
  [2 ** 24, '16 MB'],
  [2 ** 51, '2048 TB'],
])('%d is %s', (bytes, text) => {
  expect(formatSize(bytes)).toBe(text);
});

it('a printed size is read back, apart from its rounding', async () => {
  const sizes = fc.tuple(fc.nat(5000), fc.nat(40)).map(([count, power]) => count * 2 ** power);
  await fc.assert(
    fc.property(sizes, (bytes) => Math.abs((parseSize(formatSize(bytes)) ?? NaN) - bytes) <= bytes / 20),
    { seed: 1 },
  );
});
