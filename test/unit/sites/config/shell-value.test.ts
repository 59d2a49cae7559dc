import { execFileSync } from 'node:child_process';
import { expect, it } from '@jest/globals';
import { expandShellValue } from '../../../../sites/config/shell-value.ts';

const variables = new Map([['B', '/a b']]);

it('reads each pair of parts as bash does', () => {
  const parts = ['', '/ü', '"$B"', '${B}', "'$B \"'", '\\ ', '\\$B', '"\\"\\$B\\\\\\n"', '#', ',=*', '{a,b}', '"; #"'];
  const words = parts.flatMap((first) => parts.map((second) => first + second));
  const values = words.flatMap((word) => ['', ';', '\t# a', ' ;# a'].map((end) => word + end));
  const input = `B='/a b'\n${values.map((value) => `V=${value}\nprintf '%s\\n' "$V"\n`).join('')}`;
  const expected = execFileSync('bash', ['--norc'], { input, encoding: 'utf8' }).split('\n').slice(0, -1);
  expect(values.map((value) => expandShellValue(value, variables))).toEqual(expected);
});

it.each(['a b', 'a; V=b', '~/a', '"a', 'a\\', '`a`', '"$(a)"', "$'a'", '${B:-a}', '$C', 'a&', '“a”'])(
  'does not guess the value of %s',
  (value) => {
    expect(expandShellValue(value, variables)).toBeUndefined();
  },
);
