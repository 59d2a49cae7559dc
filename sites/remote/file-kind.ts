// Tells the two files that describe a pair from all other files.
import { toMapping } from '../../region/file/consistency/untyped-values.ts';
import { parseYaml } from '../../lib/config-file/yaml-file.ts';
import { readSmallFile } from '../../lib/host/files/transfer.ts';
import { siteNames } from '../config/site-name.ts';

import * as z from 'zod';

export type PairFileKind = 'sites file' | 'global.yaml';

/**
 * Looks only at the top keys, so a file with wrong values has a kind too. The reader of a region file reports an
 * unreadable file.
 */
export function findPairFileKind(file: string): PairFileKind | undefined {
  const read = readSmallFile(file);
  const parsed = 'text' in read ? parseYaml(read.text, z.unknown()) : read;
  const keys = 'value' in parsed ? Object.keys(toMapping(parsed.value)) : [];
  if (keys.includes('nodes') || !['pair', ...siteNames].some((key) => keys.includes(key))) return undefined;
  return keys.includes('database') && !keys.includes('pair') ? 'global.yaml' : 'sites file';
}
