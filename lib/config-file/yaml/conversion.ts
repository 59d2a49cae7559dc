// Converts a YAML document to plain values, guided by the file's schema. Each use of an alias is converted for its own
// place, and counts against the limits like text that is written out.
import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  Scalar,
  visit,
  type Alias,
  type Document,
  type Pair,
  type ParsedNode,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';
import * as z from 'zod';
import { limits } from '../../limits.ts';
import {
  acceptsValue,
  findMaxEntries,
  listExpectedTypes,
  listInnerTypes,
  type ExpectedTypes,
} from '../expected-type.ts';
import { readingRules } from '../values.ts';
import { describeExcess, YamlRefusal, type Fault, type KeyPath } from './refusal.ts';

type ContentNode = Exclude<ParsedNode, Alias>;
type ParsedPair = Pair<ParsedNode, ParsedNode | null>;
type Entry = readonly [name: string, value: unknown];

/**
 * A place in the document. All places share `targets`, the node of each alias, and `total`, what has been converted so
 * far.
 */
type Place = Readonly<{
  path: KeyPath;
  depth: number;
  types: ExpectedTypes;
  targets: ReadonlyMap<Alias, ContentNode | undefined>;
  total: { nodes: number; characters: number };
}>;

/** Returns the value of a document. Throws `YamlRefusal`. */
export function convertDocument(document: Document.Parsed, schema: z.ZodType): unknown {
  const types = listExpectedTypes(schema);
  const targets = findAliasTargets(document);
  return convertNode(document.contents, { path: [], depth: 0, types, targets, total: { nodes: 0, characters: 0 } });
}

function findAliasTargets(document: Document.Parsed): Place['targets'] {
  const anchors = new Map<string | undefined, ContentNode>();
  const targets = new Map<Alias, ContentNode | undefined>();
  visit(document, {
    Value: (_, node) => void anchors.set(node.anchor, node as ContentNode),
    Alias: (_, alias) => void targets.set(alias, anchors.get(alias.source)),
  });
  return targets;
}

function refuse(fault: Fault, node: ParsedNode, { path }: Place): never {
  throw new YamlRefusal(fault, node.range[0], path);
}

function enter(place: Place, key: string | number): Place {
  return { ...place, path: [...place.path, key], depth: place.depth + 1, types: listInnerTypes(place.types, key) };
}

const unknownAlias: Fault = {
  given: 'an alias (*…) without an anchor',
  expected: 'its anchor (&…) further up; a text that starts with * needs quotes',
};

/** Returns the node, or the target of an alias, and counts it against the limits. */
function takeNode(written: ParsedNode, place: Place): ContentNode {
  const node = isAlias(written) ? (place.targets.get(written) ?? refuse(unknownAlias, written, place)) : written;
  const { total, depth } = place;
  total.nodes += 1;
  total.characters += isScalar(node) ? node.source.length : 0;
  const measures = [
    [total.nodes, limits.yamlTokens, 'aliases that repeat too much'],
    [total.characters, limits.configFile, 'aliases that repeat too much'],
    [depth, limits.yamlDepth, 'too deep a nesting, or an alias within its own anchor'],
  ] as const;
  for (const [count, limit, given] of measures)
    if (count > limit.max) throw new YamlRefusal(describeExcess(given, limit), written.range[0]);
  return node;
}

/**
 * Returns the value of a scalar: the text as it was typed, wherever `types` expect a text. `name`: the scalar's key. /
 * YAML alone would turn `004711` and `2.10` into numbers there.
 */
function readScalar({ value, source, type }: Scalar.Parsed, types: ExpectedTypes, name: string): unknown {
  if (value === null) return null;
  if (typeof value === 'number' || typeof value === 'boolean') {
    const isValue = types.some((one) => readingRules.get(one)?.isNumberOrBoolean?.(name, source) === true);
    return !isValue && isMeantAsText({ value, source }, types) ? source : value;
  }
  return type === Scalar.BLOCK_FOLDED || type === Scalar.BLOCK_LITERAL ? readBlock(source, types) : source;
}

function isMeantAsText({ value, source }: { value: number | boolean; source: string }, types: ExpectedTypes): boolean {
  if (!types.some((type) => type instanceof z.ZodString || type instanceof z.ZodEnum)) return false;
  if (acceptsValue(types, value)) return String(value) !== source && acceptsValue(types, source);
  // A boolean stays wrong: `archive_command: true` hardly means the program that discards all WAL.
  return typeof value === 'number';
}

/** A value after `>` or `|` ends with a line break, which is dropped where one line is expected. */
function readBlock(text: string, types: ExpectedTypes): string {
  return acceptsValue(types, text) ? text : text.trimEnd();
}

function convertNode(written: ParsedNode | null, place: Place): unknown {
  if (written === null) return null;
  const node = takeNode(written, place);
  if (isScalar(node)) return readScalar(node, place.types, String(place.path.at(-1)));
  return isSeq(node) ? convertList(node, place) : Object.fromEntries(convertMapping(node, place));
}

function convertList(list: YAMLSeq.Parsed, place: Place): readonly unknown[] {
  const max = findMaxEntries(place.types) ?? limits.yamlList.max;
  const { length } = list.items;
  if (length > max) refuse(describeExcess(`a list of ${length}`, { ...limits.yamlList, max }), list, place);
  return list.items.map((item, index) => convertNode(item, enter(place, index)));
}

/** Own keys win over merged keys, and earlier merged keys over later ones. https://yaml.org/type/merge.html */
function convertMapping(mapping: YAMLMap.Parsed, place: Place): readonly Entry[] {
  const entries = new Map<string, unknown>();
  for (const pair of mapping.items.filter((one) => !isMerge(one))) {
    const name = readKey(pair, place);
    const inner = enter(place, name);
    if (entries.has(name)) refuse({ given: 'the key a second time', expected: 'each key once' }, pair.key, inner);
    entries.set(name, convertNode(pair.value, inner));
  }
  const merged = mapping.items.filter(isMerge).flatMap(({ key, value }) => convertMerged(value ?? key, place));
  for (const [name, value] of merged) if (!entries.has(name)) entries.set(name, value);
  if (entries.size > limits.yamlMapping.max)
    refuse(describeExcess(`a mapping of ${entries.size}`, limits.yamlMapping), mapping, place);
  return [...entries];
}

const isMerge = ({ key }: ParsedPair): boolean => isScalar(key) && key.type === Scalar.PLAIN && key.source === '<<';

function convertMerged(written: ParsedNode, place: Place): readonly Entry[] {
  const deeper = { ...place, depth: place.depth + 1 };
  const node = takeNode(written, deeper);
  if (isMap(node)) return convertMapping(node, deeper);
  if (isSeq(node)) return node.items.flatMap((item) => convertMerged(item, deeper));
  return refuse({ given: 'a merge key (<<) without a mapping', expected: 'the alias of a mapping' }, written, place);
}

const nestedKey: Fault = {
  given: 'a list or a mapping as a key',
  expected: 'a name; cfha fills in no templates such as {{ name }}',
};
const loneKey: Fault = {
  given: 'a key without a value',
  expected: 'a colon and a blank after the key; within { }, a text with a comma needs quotes',
};

function readKey({ key, value }: ParsedPair, place: Place): string {
  const node = takeNode(key, place);
  if (!isScalar(node)) refuse(nestedKey, key, place);
  const name = node.source;
  if (name.length > limits.yamlKey.max) refuse(describeExcess('too long a key', limits.yamlKey), key, place);
  // Zod would drop this key without a word.
  if (name === '__proto__') refuse({ given: 'the key __proto__', expected: 'another name' }, key, place);
  if (value === null && !acceptsValue(listInnerTypes(place.types, name), null)) refuse(loneKey, key, place);
  return name;
}
