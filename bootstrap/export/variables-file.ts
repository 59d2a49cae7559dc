// Formats variables as a YAML file for Ansible. Ansible reads YAML 1.1 and evaluates templates in strings.
import { Document, Scalar, visit } from 'yaml';
import type { VariableValue, Variables, VaultReference } from './ha-cluster-variables.ts';

/**
 * Returns the text of the Ansible variables file. A comment in the file lists the secrets that the variables refer to.
 */
export function formatVariables(variables: Variables, region: string): string {
  const secrets = new Map(listVaultReferences(variables).map(({ vault, means }) => [vault, means]));
  const head = [
    `Variables of the Ansible role ha_cluster for region ${region}, from cfha export --ha-cluster.`,
    'The role removes everything from the cluster that is not in its variables (docs/build/automation.md).',
    'Define these variables in a file that ansible-vault encrypts:',
    ...[...secrets].map(([name, means]) => `  ${name}: ${means}`),
  ];
  const document = new Document(toYamlValue(variables), { version: '1.1' });
  // Pairs { name, value } are easier to read on one line.
  visit(document, {
    Map: (_, node) => void (node.flow = node.items.length === 2 && node.has('name') && node.has('value')),
  });
  return `${head.map((line) => `# ${line}\n`).join('')}\n${document.toString({ lineWidth: 0, defaultStringType: 'QUOTE_DOUBLE', defaultKeyType: 'PLAIN' })}`;
}

const isList = (value: VariableValue): value is readonly VariableValue[] => Array.isArray(value);
const isVaultReference = (value: object): value is VaultReference => 'vault' in value;

function listVaultReferences(value: VariableValue): VaultReference[] {
  if (typeof value !== 'object') return [];
  if (!isList(value) && isVaultReference(value)) return [value];
  return Object.values(value).flatMap(listVaultReferences);
}

/**
 * Converts a value for the YAML file. A string that Ansible would evaluate as a template, such as one with `{{`, gets
 * the tag `!unsafe`.
 */
function toYamlValue(value: VariableValue): unknown {
  if (typeof value === 'string') return /\{[{%#]/.test(value) ? addUnsafeTag(value) : value;
  if (typeof value !== 'object') return value;
  if (isList(value)) return value.map(toYamlValue);
  if (isVaultReference(value)) return `{{ ${value.vault} }}`;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, toYamlValue(inner)]));
}

function addUnsafeTag(text: string): Scalar {
  const scalar = new Scalar(text);
  scalar.tag = '!unsafe';
  return scalar;
}
