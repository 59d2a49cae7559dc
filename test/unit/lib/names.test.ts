// Names and paths keep their meaning, whatever their text is.
import { expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import * as z from 'zod';
import { formatCommandLine, splitCommandLine } from '../../../lib/host/processes/shell.ts';
import { formatSshPath } from '../../../lib/host/ssh/ssh-paths.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { recordOf } from '../../../lib/record-schema.ts';

it.each(['constructor', 'toString', '__proto__'])('%s is a name like any other', (name) => {
  const schema = recordOf(z.number());
  expect(getOwn(schema.parse({}), name)).toBeUndefined();
  expect(getOwn(schema.parse(JSON.parse(`{ "${name}": 1 }`)), name)).toBe(1);
  expect(schema.safeParse(JSON.parse(`{ "${name}": "one" }`)).success).toBe(false);
});

it('a command line is split into the words from which it was formatted', async () => {
  const property = fc.property(fc.array(fc.string()), (words) => {
    expect(splitCommandLine(formatCommandLine(words))).toEqual(words);
  });
  await fc.assert(property, { seed: 1 });
});

it.each([
  ['IdentityFile', 80, '"/a b/5%%/${x}\\y"'],
  ['UserKnownHostsFile', 80, '"/a b/5%/${x}\\y"'],
  ['UserKnownHostsFile', 84, '"/a b/5%%/${CFHA_DOLLAR}{x}\\y"'],
  ['UserKnownHostsFile', 87, '"/a b/5%%/${CFHA_DOLLAR}{x}\\\\y"'],
] as const)('%s has only the escapes that ssh %d knows', (option, version, value) => {
  expect(formatSshPath(option, '/a b/5%/${x}\\y', () => version)).toBe(value);
});

it('a double quote is refused for an ssh that has no escape for it', () => {
  expect(() => formatSshPath('IdentityFile', '/a"b', () => 84)).toThrow('before 8.7');
});
