// Finds where a key is in a YAML text.
import { isMap, isNode, isScalar, isSeq, type YAMLMap } from 'yaml';
import type { KeyPath } from './refusal.ts';

export type FilePosition = Readonly<{ line: number; column: number }>;

export function findPosition(text: string, offset: number): FilePosition {
  const lines = text.slice(0, offset).split('\n');
  return { line: lines.length, column: (lines.at(-1) ?? '').length + 1 };
}

/** Returns the offset of a key in the text. For a missing key, returns the offset of the enclosing key. */
export function findKeyOffset(node: unknown, path: KeyPath): number {
  const here = isNode(node) ? node.range?.[0] : undefined;
  return (path.length === 0 ? here : findOffsetWithin(node, path)) ?? here ?? 0;
}

function findOffsetWithin(node: unknown, path: KeyPath): number | undefined {
  if (isMap(node)) return findOffsetInMapping(node, path);
  const item = isSeq(node) ? node.items[Number(path[0])] : undefined;
  return item === undefined ? undefined : findKeyOffset(item, path.slice(1));
}

function findOffsetInMapping(node: YAMLMap, path: KeyPath): number | undefined {
  // A key may contain dots, such as a host name. Such a key then covers several elements of the path.
  for (let steps = 1; steps <= path.length; steps++) {
    const name = path.slice(0, steps).join('.');
    const pair = node.items.find(({ key }) => isScalar(key) && key.source === name);
    if (pair === undefined) continue;
    const rest = path.slice(steps);
    // A problem with a scalar gets the position of the value. A problem with a mapping or list gets the position of its
    // key.
    return rest.length === 0 && !isScalar(pair.value) ? findKeyOffset(pair.key, []) : findKeyOffset(pair.value, rest);
  }
  return undefined;
}

/** Splits a path such as `postgres.clients[0]` into its keys and list indexes. */
export function parseKeyPath(text: string): KeyPath {
  if (text === 'the file') return [];
  return [...text.matchAll(/\[(\d+)\]|([^.[\]]+)/g)].map(([, index, key]) => key ?? Number(index));
}
