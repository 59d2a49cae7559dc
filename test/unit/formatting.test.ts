// Prettier formats the product: neither a spread nor a comment steers it.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { Linter } from 'eslint';
import tseslint from 'typescript-eslint';
import { noLiteralSpread } from '../../scripts/lint/no-literal-spread.ts';
import { root } from '../harness/checkout.ts';
import { productSources } from './product-sources.ts';

const config: Linter.Config = {
  languageOptions: { parser: tseslint.parser },
  plugins: { cfha: { rules: { rule: noLiteralSpread } } },
  rules: { 'cfha/rule': 'error' },
};
const lint = (code: string) => new Linter().verify(code, config).map(({ messageId, message }) => messageId ?? message);

it.each(['f({ ...{ a, b } })', '[...[a, b]]', 'f(...([a] as const))'])('the lint finds %s', (code) =>
  expect(lint(code)).toEqual(['spread']),
);

it.each(['[...a]', '[...(a ? [b] : [])]', '[...[a, b].map(f)]'])('the lint accepts %s', (code) =>
  expect(lint(code)).toEqual([]),
);

it('only tables with one row a line are formatted by hand', () => {
  const paths = productSources.map(({ path }) => path).toSorted();
  expect(paths.filter((path) => readFileSync(join(root, path), 'utf8').includes('prettier-ignore'))).toEqual([
    'agent/table.ts',
    'bootstrap/source/findings/move-notes.ts',
    'cli/services/node-calls.ts',
    'lib/postgres/packagings.ts',
    'sites/rules/situations.ts',
    'verify/measure/phases.ts',
  ]);
});
