// Reads the options of a fence agent from its metadata (`AGENT -o metadata`).
// https://github.com/ClusterLabs/fence-agents/blob/main/doc/FenceAgentAPI.md
import { getOwn } from '../../own-property.ts';
import { child, descendants, type Element } from '../cib/element.ts';
import { parseXmlDocument } from '../cib/xml-parser.ts';

export type FenceOption = {
  readonly name: string;
  readonly required: boolean;
  /** True if this is the former name of another option. */
  readonly deprecated: boolean;
  /** The former name of this option; undefined if it has none. */
  readonly obsoletes: string | undefined;
  /** The type of its value: `string`, `boolean`, `integer`, `second` or `select`. */
  readonly type: string;
  /** The permitted values if `type` is `select`. */
  readonly choices: readonly string[];
};

export type FenceMetadata = { readonly options: readonly FenceOption[] };

/** Returns the options in the output of `AGENT -o metadata`; none if the output is not well-formed XML. */
export function parseFenceMetadata(xml: string): FenceMetadata {
  try {
    const parameters = descendants(parseXmlDocument(xml), 'parameter');
    return { options: parameters.map(readFenceOption).filter(({ name }) => name !== '') };
  } catch {
    return { options: [] };
  }
}

function readFenceOption(parameter: Element): FenceOption {
  const { name = '', required, deprecated, obsoletes } = parameter.attributes;
  return {
    name,
    obsoletes,
    required: required === '1',
    deprecated: deprecated === '1',
    type: child(parameter, 'content')?.attributes['type'] ?? 'string',
    choices: descendants(parameter, 'option').flatMap(({ attributes }) => attributes['value'] ?? []),
  };
}

const valuePatterns: Readonly<Record<string, RegExp>> = {
  integer: /^-?\d+$/,
  second: /^\d+$/,
  boolean: /^(0|1|true|false|yes|no|on|off)$/i,
};

/** Describes the permitted values of an option if `value` is not one of them; undefined otherwise. */
export function describeExpectedValue({ type, choices }: FenceOption, value: string): string | undefined {
  if (type === 'select' && choices.length > 0)
    return choices.some((one) => one.toLowerCase() === value.toLowerCase())
      ? undefined
      : `one of ${choices.join(', ')}`;
  return getOwn(valuePatterns, type)?.test(value) === false ? `of type ${type}` : undefined;
}
