// The keys of the files that cfha reads with a schema.
import * as z from 'zod';
import { keepNumericDefault } from '../../../lib/config-file/json-schema.ts';
import { formatLimit } from './facts.ts';
import { loadConstant } from './modules.ts';

type Schema = z.core.JSONSchema.JSONSchema;

const schemaPlaces: Readonly<Record<string, readonly string[]>> = {
  'region.yaml': [
    'region/file/schema.ts#regionFileSchema',
    'bootstrap/region-file/schema.ts#regionFileSchema',
    'bootstrap/spec.ts#schema',
  ],
  'global.yaml': ['sites/config/schema.ts#pairSchema', 'global/spec.ts#schema'],
  'sites.yaml': ['sites/bootstrap/schema.ts#sitesFileSchema'],
  'feed.yaml': ['feed/file/schema.ts#feedSchema'],
  'fleet.yaml': ['status/present/remote/fleet.ts#fleetSchema'],
  'jobs.json': ['lib/jobs/settings.ts#jobSettingsSchema'],
  'poolers.json': ['lib/postgres/client/pooler.ts#poolersSchema'],
  'witness.json': ['sites/witness/witness-file.ts#witnessSchema'],
};

export async function listFileFacts(tree: string): Promise<readonly string[]> {
  const facts: string[] = [];
  for (const [name, places] of Object.entries(schemaPlaces)) {
    const schema = await loadConstant(tree, places);
    if (schema instanceof z.ZodType) facts.push(...describeFile(name, schema));
  }
  return facts;
}

export function describeFile(name: string, schema: z.ZodType): readonly string[] {
  const converted = z.toJSONSchema(schema, { io: 'input', override: keepNumericDefault });
  return describeKey(`file ${name} $`, [converted]);
}

function listForms(schema: unknown): readonly Schema[] {
  if (typeof schema !== 'object' || schema === null) return [];
  const { anyOf = [], oneOf = [] } = schema as Schema;
  return [schema as Schema, ...[...anyOf, ...oneOf].flatMap(listForms)];
}

function describeKey(key: string, schemas: readonly unknown[]): readonly string[] {
  const forms = schemas.flatMap(listForms);
  const children = Map.groupBy(forms.flatMap(listChildren), ([step]) => step);
  return [
    ...forms.flatMap(describeForm).map((fact) => `${key} ${fact}`),
    ...describeRequiredKeys(key, forms),
    ...children.entries().flatMap(([step, found]) =>
      describeKey(
        key + step,
        found.map(([, child]) => child),
      ),
    ),
  ];
}

function listChildren({
  properties = {},
  items,
  additionalProperties,
}: Schema): readonly (readonly [string, unknown])[] {
  const named = Object.entries(properties).map(([name, child]) => [`.${name}`, child] as const);
  return [...named, ['[]', items], ['.*', additionalProperties]];
}

function describeForm(form: Schema): readonly string[] {
  const choices = form.enum ?? (form.const === undefined ? [] : [form.const]);
  const types = form.type ?? ((form.anyOf ?? form.oneOf) === undefined ? 'anything' : []);
  return [
    ...[types].flat().map((type) => `takes ${type}`),
    ...choices.map((choice) => `choice ${JSON.stringify(choice)}`),
    ...(form.default === undefined ? [] : [`default ${JSON.stringify(form.default)}`]),
  ];
}

/** A key is required if every form of its mapping requires it. */
function describeRequiredKeys(key: string, forms: readonly Schema[]): readonly string[] {
  const sets = forms.filter(({ type }) => type === 'object').map(({ required }) => new Set(required));
  if (sets.length === 0) return [];
  const common = sets.reduce((all, set) => all.intersection(set));
  return [formatLimit(`${key} requires`, common)];
}
