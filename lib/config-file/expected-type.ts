// Finds what the schema of a configuration file expects at a key.
import * as z from 'zod';
import { getOwn } from '../own-property.ts';
import { readingRules } from './values.ts';

/**
 * The Zod types of which a value must have one, without wrappers such as `optional`. Empty for a key that the schema
 * lacks.
 */
export type ExpectedTypes = readonly z.core.$ZodType[];

export function listExpectedTypes(type: z.core.$ZodType): ExpectedTypes {
  if (type instanceof z.ZodOptional || type instanceof z.ZodDefault || type instanceof z.ZodPrefault)
    return listExpectedTypes(type.unwrap());
  if (type instanceof z.ZodPipe) return listExpectedTypes(type.in);
  return type instanceof z.ZodUnion ? type.options.flatMap(listExpectedTypes) : [type];
}

/** Returns the types for a key of a mapping, or for an index of a list. `outer`: the types of that mapping or list. */
export function listInnerTypes(outer: ExpectedTypes, key: string | number): ExpectedTypes {
  return outer.flatMap((type) => findInnerType(type, key) ?? []).flatMap(listExpectedTypes);
}

function findInnerType(type: z.core.$ZodType, key: string | number): z.core.$ZodType | undefined {
  if (typeof key === 'number') return type instanceof z.ZodArray ? type.element : undefined;
  if (type instanceof z.ZodRecord) return type.valueType;
  const shape: z.core.$ZodShape = type instanceof z.ZodObject ? type.shape : {};
  return getOwn(shape, key);
}

export function acceptsValue(types: ExpectedTypes, value: unknown): boolean {
  return types.some((type) => z.safeParse(type, value).success);
}

/** Returns the limit of the list among these types; undefined if there is none. */
export function findMaxEntries(types: ExpectedTypes): number | undefined {
  return types.flatMap((type) => readingRules.get(type)?.maxEntries ?? []).at(0);
}
