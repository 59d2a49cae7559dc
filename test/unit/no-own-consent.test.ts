// The lint that finds a second place which decides about consent.
import { expect, it } from '@jest/globals';
import { Linter } from 'eslint';
import tseslint from 'typescript-eslint';
import { noOwnConsent } from '../../scripts/lint/no-own-consent.ts';

const lint = (code: string) =>
  new Linter()
    .verify(code, {
      languageOptions: { parser: tseslint.parser },
      plugins: { cfha: { rules: { rule: noOwnConsent } } },
      rules: { 'cfha/rule': 'error' },
    })
    .map(({ messageId, message }) => messageId ?? message);

it.each([
  'if (yes) run();',
  'if (!options.yes) refuse();',
  'options.yes ? plan : replan()',
  'yes || confirm()',
  'terminal.ask?.("Continue?")',
  'const { ask } = terminal;',
  'function confirm({ line }: DrillTerminal) {}',
])('finds %s', (code) => expect(lint(code)).toEqual(['own']));

it.each([
  'performChange(change, { plan, yes, json }, terminal)',
  'if (write.yes) a();',
  'session.ask(sql)',
  'terminal.ask === undefined',
])('accepts %s', (code) => expect(lint(code)).toEqual([]));
