// Lists all keys of a configuration file with their descriptions, for its reference page and its manual page.
import * as z from 'zod';
import { keyDescriptions, type KeyDescription } from './values.ts';
import { findMaxEntries, listExpectedTypes } from './expected-type.ts';

/**
 * A key of a configuration file. `path`: the full name, such as `postgres.version`. `maxEntries`: the limit of a list.
 */
export type FileKey = KeyDescription & { readonly path: string; readonly maxEntries?: number | undefined };

/** Returns all keys of a file with this schema. A mapping comes before its inner keys. */
export function listFileKeys(schema: z.ZodType): readonly FileKey[] {
  return listInnerKeys(schema, '');
}

function listInnerKeys(type: z.ZodType, path: string): readonly FileKey[] {
  const bare = unwrapType(type);
  if (bare instanceof z.ZodArray) return listInnerKeys(bare.element as z.ZodType, `${path}[]`);
  if (bare instanceof z.ZodUnion) return listInnerKeys(bare.options[0] as z.ZodType, path);
  if (!(bare instanceof z.ZodObject)) return [];
  return Object.entries(bare.shape as Record<string, z.ZodType>).flatMap(([name, inner]) => {
    const here = path === '' ? name : `${path}.${name}`;
    const must = keyDescriptions.get(unwrapType(inner))?.must ?? keyDescriptions.get(inner)?.must;
    return [
      {
        ...keyDescriptions.get(inner),
        ...(must === undefined ? {} : { must }),
        path: here,
        maxEntries: findMaxEntries(listExpectedTypes(inner)),
      },
      ...listInnerKeys(inner, here),
    ];
  });
}

/** Returns the Zod type without its wrappers `optional`, `default` and `prefault`. */
function unwrapType(type: z.ZodType): z.ZodType {
  const wraps =
    type instanceof z.ZodOptional || type instanceof z.ZodDefault || type instanceof z.ZodPrefault ? type : undefined;
  return wraps === undefined ? type : unwrapType(wraps.unwrap() as z.ZodType);
}
