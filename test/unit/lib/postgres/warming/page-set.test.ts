import { expect, test } from '@jest/globals';
import { createPageSet } from '../../../../../lib/postgres/warming/warming.ts';

test('pages become ranges of their files, wherever the list is cut', () => {
  const text = '<<6>>\n5,1663,9,0,8\n5,1663,9,0,131073\n5,1663,9,0,7\n5,1663,name,0,1\n5,77,9,2,0\n5,1663,9,0,900\n';
  for (let cut = 0; cut < text.length; cut++) {
    const pages = createPageSet(131_072);
    [text.slice(0, cut), text.slice(cut)].forEach(pages.add);
    expect([...pages.listRanges()].map((range) => Object.values(range).join(' '))).toEqual([
      '1663 5/9 7 2',
      '1663 5/9 900 1',
      '1663 5/9.1 1 1',
      '77 5/9_vm 0 1',
    ]);
  }
});
