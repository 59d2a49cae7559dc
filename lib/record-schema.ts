// Validates JSON objects whose keys are names that users have chosen, such as those of tables.
import * as z from 'zod';

function toMap(value: unknown): unknown {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? new Map(Object.entries(value)) : value;
}

/** Returns the Zod type of an object with any keys. Zod's own record silently omits the key `__proto__`. */
export function recordOf<V>(values: z.ZodType<V>): z.ZodType<Record<string, V>> {
  return z.preprocess(toMap, z.map(z.string(), values)).transform((entries) => Object.fromEntries(entries));
}
