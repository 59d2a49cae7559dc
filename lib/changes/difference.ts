// The old and the new value of one key of a region. Pure.

/**
 * A key without `before` is new, and one without `after` is removed. A secret has neither. A key that ends with `[]`
 * stands for one entry of a list.
 */
export type Difference = Readonly<{ key: string; before?: string | undefined; after?: string | undefined }>;

/**
 * `in_force`: the value of a setting that the region file did not have. `restart`: the setting changes only with a
 * restart.
 */
export type ShownDifference = Difference & Readonly<{ in_force?: string | undefined; restart?: boolean }>;

export const isListKey = (key: string): boolean => key.endsWith('[]');

/** A database or an extension holds data, so cfha drops none. */
const undroppedKeys = /^postgres\.(database\.extensions|databases\[.*\]\.)/;

export function formatDifference({ key, before, after, in_force: inForce, restart }: ShownDifference): string {
  const value = after ?? before;
  if (value === undefined) return `${key}: another secret`;
  const entry = formatEntryChange({ key, before, after }, value);
  if (entry !== undefined) return entry;
  return `${key}: ${formatValue(before ?? inForce)} -> ${formatValue(after)}${restart === true ? ', after a restart' : ''}`;
}

function formatEntryChange({ key, after }: Difference, value: string): string | undefined {
  const list = key.replace(/\[]$/, '');
  if (after === undefined && undroppedKeys.test(key))
    return `${list}: ${value} is no longer in the file, and stays on the server`;
  if (key === 'postgres.locale')
    return `${key}: ${after ?? 'the default'} for a new instance; the databases keep theirs`;
  return isListKey(key) ? `${list}: ${after === undefined ? 'remove' : 'add'} ${value}` : undefined;
}

const formatValue = (value = '(not set)'): string => (value === '' ? "''" : value);
