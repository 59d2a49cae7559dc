// Creates the JSON Schema of the region file. The JSON Schema lacks the consistency checks across keys, so cfha may
// refuse a file that the JSON Schema accepts.
import { regionFileSchema } from './schema.ts';
import { convertToJsonSchema } from '../../lib/config-file/json-schema.ts';

/**
 * Returns the JSON Schema of the region file. Text editors use the schema if a region file begins with
 * `# yaml-language-server: $schema=FILE`.
 */
export function buildJsonSchema(): Readonly<Record<string, unknown>> {
  return convertToJsonSchema(regionFileSchema, 'Region file of cfha bootstrap');
}

export function formatJsonSchema(): string {
  return `${JSON.stringify(buildJsonSchema(), null, 2)}\n`;
}
