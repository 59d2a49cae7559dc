// Keeps the secret parameters of resources out of command lines, which every user can read and sudo logs. pcs takes
// parameters only as arguments. So pcs writes placeholders into its copy of the CIB, and sed replaces them by the
// values on its standard input.
import { hideSecretArguments } from '../../lib/host/log.ts';
import type { Argv, Command } from '../../lib/host/processes/exec.ts';

const replacePlaceholdersScript = 'file=$1; shift; "$@" </dev/null; chmod 600 -- "$file"; sed -i -f - -- "$file"';

/**
 * Returns a command with the effect of `pcs -f FILE …`, but without secrets in its arguments. Any other command stays
 * as it is.
 */
export function moveSecretsToInput(argv: Argv): Pick<Command, 'argv' | 'input'> {
  const [program, option, file = ''] = argv;
  if (program !== 'pcs' || option !== '-f') return { argv };
  const hidden = hideSecretArguments(argv);
  const parts = argv.map((word, index) => (word === hidden[index] ? { word, edit: '' } : replaceValue(word, index)));
  const input = parts.map(({ edit }) => edit).join('');
  if (input === '') return { argv };
  return { argv: ['sh', '-euc', replacePlaceholdersScript, 'edit', file, ...parts.map(({ word }) => word)], input };
}

/** Returns `NAME=PLACEHOLDER`, and the line of sed that puts the value back. */
function replaceValue(parameter: string, index: number): { readonly word: string; readonly edit: string } {
  const start = parameter.indexOf('=') + 1;
  const placeholder = `cfha-placeholder-${index}`;
  // A character reference of XML needs no further quoting, apart from its & for sed.
  const value = parameter.slice(start).replaceAll(/\W/gu, (character) => `\\&#${character.codePointAt(0) ?? 0};`);
  return { word: parameter.slice(0, start) + placeholder, edit: `s/"${placeholder}"/"${value}"/\n` };
}
