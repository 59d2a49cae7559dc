// Creates the JSON Schema of a configuration file, so that text editors can complete and validate the file.
import * as z from 'zod';
import { acceptsValue } from './expected-type.ts';
import { keyDescriptions } from './values.ts';

/**
 * Returns the JSON Schema of a file, with the description of each key. The JSON Schema lacks the validation rules that
 * involve several keys.
 */
export function convertToJsonSchema(schema: z.ZodType, title: string): Readonly<Record<string, unknown>> {
  const made = z.toJSONSchema(schema, {
    io: 'input',
    target: 'draft-2020-12',
    override: ({ zodSchema, jsonSchema, path }) => {
      keepNumericDefault({ zodSchema, jsonSchema });
      const words = keyDescriptions.get(zodSchema as unknown as z.ZodType);
      if (words?.is !== undefined) jsonSchema.description = words.is;
      if (jsonSchema.type === 'string' && path.at(-1) !== 'propertyNames' && mayLookLikeNumber(zodSchema))
        Object.assign(jsonSchema, { type: ['string', 'number'] });
    },
  });
  return { title, ...made };
}

type Conversion = Readonly<{ zodSchema: z.core.$ZodType; jsonSchema: z.core.JSONSchema.BaseSchema }>;

/** By itself, Zod omits the default of a value that it transforms, such as a number that may have a unit. */
export function keepNumericDefault({ zodSchema, jsonSchema }: Conversion): void {
  const value: unknown = zodSchema instanceof z.ZodDefault ? zodSchema.def.defaultValue : undefined;
  if (typeof value === 'number') jsonSchema.default = value;
}

/** Whether a text may consist of digits. An editor sees a number in them, where cfha reads the text. */
function mayLookLikeNumber(type: z.core.$ZodType): boolean {
  return ['1', '1000'].some((digits) => acceptsValue([type], digits));
}
