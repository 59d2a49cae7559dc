import { expect, it } from '@jest/globals';
import { findPrograms } from '../../suites/shell/programs.ts';

const library = `export const greeting = 'greet() { echo "$1"; }; ';`;
const find = (source: string) => findPrograms(new Map([['a.ts', source]]));

it.each([
  ['after sh -c', `run(['sh', '-euc', 'sync'])`, ['sync']],
  ['as the input of sh -s', `const input = 'sync'; run({ argv: ['sh', '-s'], input })`, ['sync']],
  ['through a function', `const argv = (text) => ['sh', '-c', text]; argv('sync'); argv('date')`, ['sync', 'date']],
  ['in a table', `const all = { a: 'sync', b: 'date' }; run('sh', '-c', all[key])`, ['sync', 'date']],
  ['by its name', 'const step = { script: `kill ${pid}` }', ['kill ${$}']],
  ['by its syntax', `const text = 'ls 2>/dev/null'`, ['ls 2>/dev/null']],

  ['without a text, if the sources do not show it', `run(['sh', '-c', readText(path)])`, [undefined]],
])('a shell program is found %s', (_, source, texts) => expect(find(source).map(({ text }) => text)).toEqual(texts));

it('a part from another file is checked within its program', () => {
  const source = "import { greeting } from './b.ts';\nconst text = `${greeting}greet you`";
  expect(findPrograms(new Map(Object.entries({ 'a.ts': source, 'b.ts': library })))).toEqual([
    { place: 'a.ts:2', text: 'greet() { echo "$1"; }; greet you', disabled: [] },
  ]);
});

it('a message is no program', () => expect(find('say(`remove "${name}"; then try again`)')).toEqual([]));

it('a comment disables a check only with a reason', () => {
  expect(find(`// shellcheck disable=all -- foreign\nrun(['sh', '-c', command])`)).toEqual([]);
  expect(find(`// shellcheck disable=all\nrun(['sh', '-c', command])`)).toHaveLength(1);
});
