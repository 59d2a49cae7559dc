import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import * as z from 'zod';
import { readJsonSettings } from '../../../../../lib/host/files/json-settings.ts';

const folder = mkdtempSync(join(tmpdir(), 'cfha-settings-'));
afterAll(() => rmSync(folder, { recursive: true }));
const schema = z.object({ port: z.number() });

function read(content: string | Buffer): unknown {
  const file = join(folder, 'settings.json');
  writeFileSync(file, content);
  return readJsonSettings(file, schema);
}

it('only a missing file means no settings', () => {
  expect(readJsonSettings(join(folder, 'missing.json'), schema)).toBeUndefined();
  expect(() => readJsonSettings(folder, schema)).toThrow('is not a file');
  expect(read('\uFEFF{ "port": 1 }\r\n')).toEqual({ port: 1 });
});

it.each([
  ['', 'not valid JSON'],
  ['{ "port": canary', 'not valid JSON'],
  ['{ "port": "canary" }', 'port: '],
  ['null', 'is damaged'],
  [Buffer.from('{ "port": 1, "user": "ü" }', 'latin1'), 'not UTF-8'],
])('damaged file %# is an error with its cause, and without a value', (content, cause) => {
  expect(() => read(content)).toThrow(cause);
  expect(() => read(content)).not.toThrow('canary');
});
