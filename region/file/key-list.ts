// Lists all keys of the region file with their descriptions, for docs/reference/region-file.md and `cfha init`.
import { listFileKeys, type FileKey } from '../../lib/config-file/key-list.ts';
import { regionFileSchema } from './schema.ts';

export type RegionFileKey = FileKey;

const keys = listFileKeys(regionFileSchema);

/** Returns all keys of the region file. A mapping comes before its inner keys. */
export function listRegionFileKeys(): readonly RegionFileKey[] {
  return keys;
}

/** Whether cfha's services are configured from a key, such as `backup.keep`. The nearest marked key decides. */
export function isServiceKey(path: string): boolean {
  const marked = keys.filter((key) => key.isOfService !== undefined && `${path}.`.startsWith(`${key.path}.`));
  return marked.at(-1)?.isOfService === true;
}
