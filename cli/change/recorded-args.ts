// The words of a call as the record keeps them.
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { maskSecretForms } from '../../lib/host/secrets/forms.ts';
import { groupWords } from '../arguments.ts';
import type { ParsedCall } from '../command-tree.ts';
import { takesValue } from '../parameter.ts';

/** The value of any other option, such as --command or --set, may hold a secret that no pattern would find. */
const harmless = [
  'to',
  'at',
  'for',
  'why',
  'only',
  'accept',
  'replace',
  'remove',
  'confirm-off',
  'database',
  'as',
  'into',
  'timeline',
  'config',
  'wait-for-transactions',
];

const omitted = ['yes', 'json', 'verbose', 'resource', 'file', 'on'];

export function listRecordedArgs({ node, args }: Pick<ParsedCall, 'node' | 'args'>): readonly string[] {
  const groups = groupWords(args, node.options);
  const name = groups.filter(({ option }) => option === undefined).slice(0, node.name.split(' ').length - 1);
  const hidden = node.options.filter((one) => takesValue(one) && !harmless.includes(one.name)).map((one) => one.name);
  return groups
    .filter((group) => !name.includes(group) && !omitted.includes(group.option ?? ''))
    .flatMap(({ option = '', words }) => (hidden.includes(option) ? [`--${option}`, '...'] : words))
    .slice(0, 30)
    .map((word) => maskSecretForms(cleanLine(word, 200)));
}
