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

export function formatDifference({ key, before, after, in_force: inForce, restart }: ShownDifference): string {
  const value = after ?? before;
  if (value === undefined) return `${key}: another secret`;
  if (isListKey(key)) return `${key.slice(0, -2)}: ${after === undefined ? 'remove' : 'add'} ${value}`;
  return `${key}: ${formatValue(before ?? inForce)} -> ${formatValue(after)}${restart === true ? ', after a restart' : ''}`;
}

const formatValue = (value = '(not set)'): string => (value === '' ? "''" : value);
