// Decides what a YAML scalar means. YAML alone would turn `004711` and `2.10` into numbers, also where a text is
// expected.
import { Scalar } from 'yaml';
import * as z from 'zod';
import { acceptsValue, type ExpectedTypes } from '../expected-type.ts';
import { readingRules } from '../values.ts';

/**
 * Returns the value of a scalar: the text as it was typed, wherever `types` expect a text. `name`: the scalar's key.
 */
export function readScalar({ value, source, type }: Scalar.Parsed, types: ExpectedTypes, name: string): unknown {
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
