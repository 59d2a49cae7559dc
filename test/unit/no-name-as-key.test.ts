// The lint that finds a text of any content as the key of a plain object.
import { expect, it } from '@jest/globals';
import { Linter } from 'eslint';
import ts from 'typescript';
import tseslint from 'typescript-eslint';
import { noNameAsKey } from '../../scripts/lint/no-name-as-key.ts';

const file = `${import.meta.dirname}/example.ts`;
const declarations = "declare const all: { [name: string]: number }, name: string, side: 'a' | 'b', index: number;";

function lint(statement: string): string[] {
  const code = `${declarations}\n${statement}`;
  const options = { noLib: true, strict: true, types: [] };
  const getSourceFile = (): ts.SourceFile => ts.createSourceFile(file, code, ts.ScriptTarget.Latest, true);
  const program = ts.createProgram([file], options, { ...ts.createCompilerHost(options), getSourceFile });
  const config: Linter.Config = {
    files: ['**/*.ts'],
    languageOptions: { parser: tseslint.parser, parserOptions: { programs: [program] } },
    plugins: { cfha: { rules: { rule: noNameAsKey } } },
    rules: { 'cfha/rule': 'error' },
  };
  return new Linter().verify(code, config, file).map(({ messageId, message }) => messageId ?? message);
}

it.each([
  ['all[name]', 'read'],
  ['all?.[`${name}`]', 'read'],
  ["all[name as 'a']", 'read'],
  ['const { [name]: one } = all', 'read'],
  ['const get = <K extends string>(key: K) => all[key]', 'read'],
  ['name in all', 'tested'],
  ['all[name] ??= 1', 'assigned'],
  ['z.record(z.string(), z.number())', 'parsed'],
])('finds %s', (statement, kind) => expect(lint(statement)).toEqual([kind]));

it.each(['all[side]', 'all[index]', "'a' in all", 'all[`cfha-${name}`]', 'const one = { [name]: 1 }'])(
  'permits %s',
  (statement) => expect(lint(statement)).toEqual([]),
);
