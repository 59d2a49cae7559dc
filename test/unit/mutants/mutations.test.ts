import { runInNewContext } from 'node:vm';
import { expect, test } from '@jest/globals';
import { mutantsOf } from '../../tools/mutants/mutations.ts';
import { withSwitches } from '../../tools/mutants/switches.ts';

const changed = (source: string): readonly string[] =>
  mutantsOf('file.ts', source).map(({ start, end, text }) => `${source.slice(0, start)}${text}${source.slice(end)}`);

test('comparisons, conditions, guards and elements are changed one at a time', () => {
  expect(changed('const a = b < c;')).toEqual(['const a = b <= c;']);
  expect(changed('const a = b ? c : d;')).toEqual(['const a = (c);', 'const a = (d);']);
  expect(changed('if (a) return;')).toEqual([';', 'if (!(a)) return;']);
  expect(changed('if (a) b(); else c();')).toEqual(['c();', 'if (!(a)) b(); else c();']);
  expect(changed('f([a, b]);')).toEqual(['f([b]);', 'f([a]);']);
  expect(changed('a.some(b);')).toEqual(['a.every(b);']);
  expect(changed('const a = b ?? c;')).toEqual(['const a = (c);']);
  expect(changed('const a = b && c;')).toEqual(['const a = (b || c);']);
  expect(changed('const a = 1_000;')).toEqual(['const a = 1001;']);
});

test('types, imports, joined texts and methods without an opposite stay', () => {
  expect(changed('a.toString();')).toEqual([]);
  expect(changed('const a = b ? -1 : 1;')).toEqual(['const a = (-1);', 'const a = (1);']);
  expect(changed('const a = b < c ? b : c;')).toEqual(['const a = (b);', 'const a = (c);']);
  expect(changed("import { a } from 'b';\ntype A = 1 | 2;\nconst c = 'd' + e;")).toEqual([]);
});

test('one text has all changes of a file, and does what the file does with the one that is in force', () => {
  const source = `
    const kind = (n) => { if (n < 0) return 'none'; else if (n === 1 || n === 2) return 'few'; return 'many'; };
    const list = (rows) => rows
      .some((row) => row > 1) ? [...rows, 9] : rows;
    return [-1, 0, 1, 2, 3].map(kind).join() + list([0]) + list([1, 2]) + [[]]?.every((row) => !row);`;
  const mutants = mutantsOf('file.ts', source).map((mutant, id) => ({ ...mutant, id }));
  const run = (text: string, active = -1): unknown =>
    runInNewContext(`(() => {${text}})()`, { isMutant: (id: number) => id === active });
  const all = withSwitches(source, mutants);
  expect(mutants.length).toBeGreaterThan(25);
  expect(run(all)).toBe(run(source));
  for (const { id, start, end, text } of mutants)
    expect(run(all, id)).toBe(run(`${source.slice(0, start)}${text}${source.slice(end)}`));
});
