// Creates the JSON Schema of a configuration file, so that text editors can complete and validate the file.
import * as z from 'zod';
import { keyDescriptions } from './values.ts';

/**
 * Returns the JSON Schema of a file, with the description of each key. The JSON Schema lacks the validation rules that involve several
 * keys.
 */
export function convertToJsonSchema(schema: z.ZodType, title: string): Readonly<Record<string, unknown>> {
  const made = z.toJSONSchema(schema, {
    io: 'input',
    target: 'draft-2020-12',
    override: ({ zodSchema, jsonSchema }) => {
      const words = keyDescriptions.get(zodSchema as unknown as z.ZodType);
      if (words?.is !== undefined) jsonSchema.description = words.is;
    },
  });
  return { title, ...made };
}
