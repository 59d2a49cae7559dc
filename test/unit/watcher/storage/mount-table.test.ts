import { expect, it } from '@jest/globals';
import { parseMountTable } from '../../../../lib/host/storage/mount-table.ts';

it.each(['', 'shared:1 master:2 '])('reads a mount with the optional fields "%s"', (fields) => {
  expect(parseMountTable(`2 1 8:2 / /my\\040data rw ${fields}- ext4 /dev/b ro,abort\n`)).toEqual([
    { device: '8:2', point: '/my data', kind: 'ext4', source: '/dev/b', options: ['rw', 'ro', 'abort'] },
  ]);
});
