import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import * as z from 'zod';
import { regionFileSchema } from '../../../../region/file/schema.ts';
import { buildJsonSchema } from '../../../../region/file/json-schema.ts';
import { isServiceKey, listRegionFileKeys } from '../../../../region/file/key-list.ts';
import { parseConfigText } from '../../../../lib/config-file/yaml-file.ts';
import { aFile, three } from '../../bootstrap/pretend-hosts.ts';

// A validator made from the JSON document alone: nothing of the reader is in it.
const json = z.fromJSONSchema(JSON.parse(JSON.stringify(buildJsonSchema())) as Parameters<typeof z.fromJSONSchema>[0]);
const bySchema = (value: unknown): boolean => json.safeParse(value).success;
const byReader = (value: unknown): boolean => 'spec' in parseConfigText(JSON.stringify(value), regionFileSchema);

/** A file with something in it replaced, at a path that the file has. */
const changed = fc
  .record({ path: fc.constantFrom(...paths(aFile)), value: fc.oneof(fc.jsonValue(), fc.constantFrom(...telling())) })
  // A pattern of a JSON Schema does not apply to a number, so it cannot refuse a sign or a fraction.
  .filter(({ value }) => typeof value !== 'number' || /^[1-9]\d{0,3}$/.test(String(value)))
  .map(({ path, value }) => put(structuredClone(aFile), path, value));

function paths(value: unknown, before: readonly string[] = []): readonly (readonly string[])[] {
  if (typeof value !== 'object' || value === null) return [before];
  const inner = Object.entries(value).flatMap(([key, one]) => paths(one, [...before, key]));
  return [...(before.length === 0 ? [] : [before]), ...inner, [...before, 'bogus']];
}

function telling() {
  return [
    undefined,
    '',
    0,
    24,
    31,
    5432,
    '10.77.0.300',
    '010.0.0.1',
    '10.0.0.0/8',
    'debian',
    'postgres',
    '/a/../b',
    'a\nb',
    [],
    {},
  ];
}

function put(file: unknown, path: readonly string[], value: unknown): unknown {
  const parent = path.slice(0, -1).reduce((at, key) => (at as Record<string, unknown>)[key], file);
  (parent as Record<string, unknown>)[path.at(-1) ?? ''] = value;
  // What YAML cannot hold is not in a file.
  return JSON.parse(JSON.stringify(file)) as unknown;
}

describe('the JSON Schema and the reader', () => {
  it.each([aFile, { ...aFile, ...three }, { ...aFile, region: 10 }])('take the same good files', (file) => {
    expect([bySchema(file), byReader(file)]).toEqual([true, true]);
  });

  it('agree about every change of a file, but for what no pattern can say', async () => {
    const beyond = (file: unknown) => {
      // Bits after the prefix, and what the agent's parameters must be: the reader's alone.
      const { clients, parameters } =
        (file as { postgres?: { clients?: unknown; parameters?: unknown } }).postgres ?? {};
      return parameters !== undefined || (Array.isArray(clients) && clients.some((one) => typeof one === 'string'));
    };
    const agree = fc.property(changed, (file) => {
      const [schemaTakes, readerTakes] = [bySchema(file), byReader(file)];
      if (readerTakes) expect({ file, schemaTakes }).toEqual({ file, schemaTakes: true });
      else if (!beyond(file)) expect({ file, schemaTakes }).toEqual({ file, schemaTakes: false });
    });
    await fc.assert(agree, { seed: 1, numRuns: 500 });
  });

  it.each(listRegionFileKeys().map((key) => [key.path, key] as const))('%s has a description and a type', (_, key) => {
    expect(key).toMatchObject({ is: expect.stringMatching(/./), must: expect.stringMatching(/./) });
    expect(key.without).toMatch(/./);
  });

  it('is the one of the page', () => {
    const file = join(import.meta.dirname, '../../../../docs/region.schema.json');
    expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual(buildJsonSchema());
  });
});

it('a key configures a service if the nearest marked key does', () => {
  const ofServices = [
    'backup.keep',
    'backup.repository.stanza',
    'postgres.port',
    'cluster.failover',
    'poolers.hosts[0]',
  ];
  const others = ['backup.repository.key', 'backup.repository.s3.bucket', 'cluster.token', 'postgres.settings.port'];
  expect([...ofServices, ...others].filter(isServiceKey)).toEqual(ofServices);
});
