// Compares the contents of two region files. Layout, comments, and the keys that only concern the administrator's host
// do not count.
import { isDeepStrictEqual } from 'node:util';
import { findValueAt, parseYaml } from '../../../lib/config-file/yaml-file.ts';
import { addApplicationKeys } from '../../../region/file/application-keys.ts';
import { omitTurnedOff, isMapping } from '../../../region/file/consistency/untyped-values.ts';
import { regionFileSchema } from '../../../region/file/schema.ts';
import type { KeyPath } from '../../../region/file/secret-paths.ts';
import { isListKey, type Difference } from '../../../lib/changes/difference.ts';

/**
 * The keys that describe no state of the region. Secrets and certificates are compared by their content, not by their
 * place.
 */
const localKeys =
  /^(ssh|accept|packages|verify|postgres\.source|feed\.file|nodes\[.*\]\.tls\.\w+|backup\.repository\.(key|s3\.(secret_key|ca)))$/;

const joinKeys = (parent: string, name: string): string => (parent === '' ? name : `${parent}.${name}`);

function listStateEntries(mapping: object, key: string): readonly (readonly [string, unknown])[] {
  return Object.entries(mapping).filter(
    ([name, value]) =>
      value !== undefined && !localKeys.test(joinKeys(key, name)) && !(name === 'password' && isMapping(value)),
  );
}

function formatEntry(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(formatEntry).join(', ')}]`;
  if (!isMapping(value)) return String(value);
  const parts = listStateEntries(value, '[]').map(([name, one]) => `${name}: ${formatEntry(one)}`);
  return `{ ${parts.toSorted().join(', ')} }`;
}

type Leaf = readonly [key: string, value: string];
const emptyMapping = '{}';

function listLeaves(value: unknown, key = ''): readonly Leaf[] {
  if (Array.isArray(value)) return value.flatMap((entry) => listEntryLeaves(entry, key));
  if (!isMapping(value)) return [[key, String(value)]];
  const leaves = listStateEntries(value, key).flatMap(([name, one]) => listLeaves(one, joinKeys(key, name)));
  return leaves.length === 0 ? [[key, emptyMapping]] : leaves;
}

/** An entry with a name, such as a node, is found by that name wherever the list has it. */
function listEntryLeaves(entry: unknown, key: string): readonly Leaf[] {
  const { name, ...rest } = isMapping(entry) ? entry : {};
  return typeof name === 'string' ? listLeaves(rest, `${key}[${name}]`) : [[`${key}[]`, formatEntry(entry)]];
}

/** Returns the key under which a difference names this path. */
export function nameKey(file: unknown, path: KeyPath): string {
  return path.reduce<string>((key, part, index) => {
    if (typeof part === 'string') return joinKeys(key, part);
    const name = findValueAt(file, [...path.slice(0, index + 1), 'name']);
    return `${key}[${typeof name === 'string' ? name : part}]`;
  }, '');
}

const selectValues = (leaves: readonly Leaf[], key: string): readonly string[] =>
  leaves.flatMap(([other, value]) => (other === key ? [value] : []));

const selectBelow = (leaves: readonly Leaf[], key: string): readonly Leaf[] =>
  leaves.filter(([other]) => other === key || other.startsWith(`${key}.`));

function compareKey(key: string, former: readonly Leaf[], next: readonly Leaf[]): readonly Difference[] {
  const old = selectValues(former, key);
  const wanted = selectValues(next, key);
  if (isListKey(key)) return compareList(key, old, wanted);
  const [before] = old;
  const [after] = wanted;
  const isOnBothSides = [former, next].every((leaves) => selectBelow(leaves, key).length > 0);
  // A mapping that gets its first key, or loses its last one, stays.
  const staysMapping = isOnBothSides && old.concat(wanted).join() === emptyMapping;
  return before === after || staysMapping ? [] : [{ key, before, after }];
}

function compareList(key: string, former: readonly string[], next: readonly string[]): readonly Difference[] {
  const entries = [
    ...former.filter((one) => !next.includes(one)).map((before) => ({ key, before })),
    ...next.filter((one) => !former.includes(one)).map((after) => ({ key, after })),
  ];
  const old = former.filter((one) => next.includes(one));
  const wanted = next.filter((one) => former.includes(one));
  const moved = old.findIndex((one, index) => one !== wanted[index]);
  // The first matching rule decides.
  if (key !== 'postgres.access[]' || moved < 0) return entries;
  return [...entries, { key: 'postgres.access, the earlier rule', before: old[moved], after: wanted[moved] }];
}

/** With defaults and units resolved; empty for a file that this cfha does not accept. */
const listMeanings = (file: unknown): readonly Leaf[] =>
  listLeaves(regionFileSchema.safeParse(addApplicationKeys(file)).data ?? []);

/** Returns the values as the files spell them. A default that is written out, or another unit, is no difference. */
export function compareFiles(applied: unknown, wanted: unknown): readonly Difference[] {
  const former = listLeaves(omitTurnedOff(applied));
  const next = listLeaves(omitTurnedOff(wanted));
  const meanings = [applied, wanted].map(listMeanings);
  const meansSame = ({ key }: Difference): boolean => {
    const [old = [], now] = meanings.map((leaves) => selectBelow(leaves, key));
    return old.length > 0 && isDeepStrictEqual(old, now);
  };
  return [...new Set([...next, ...former].map(([key]) => key))]
    .flatMap((key) => compareKey(key, former, next))
    .filter((difference) => !meansSame(difference));
}

/** Returns undefined for a text that is not YAML. */
export function parseContent(text: string): unknown {
  const parsed = parseYaml(text, regionFileSchema);
  return 'value' in parsed ? parsed.value : undefined;
}
