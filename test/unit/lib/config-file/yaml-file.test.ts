import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import * as z from 'zod';
import { agentParametersSchema } from '../../../../region/file/schema/agent.ts';
import { settingsSchema } from '../../../../region/file/schema/settings.ts';
import { fenceOptions } from '../../../../lib/config-file/fence-values.ts';
import {
  integer,
  mapping,
  passwordSourceSchema,
  scalarWith,
  text,
  valueList,
  valueMap,
} from '../../../../lib/config-file/values.ts';
import { formatProblem, parseConfigText } from '../../../../lib/config-file/yaml-file.ts';
import { formatYaml } from '../../../../lib/config-file/yaml/writer.ts';
import { formatCommentedFile } from '../../../../bootstrap/init/commented-file.ts';

const options = valueMap(z.string(), scalarWith({}), 'options');
const schema = mapping({
  name: text('a name', /^.+$/).optional(),
  port: integer(1, 9999).optional(),
  options: options.optional(),
  list: valueList(options, 'a list', [0, 500]).optional(),
  password: passwordSourceSchema.optional(),
  settings: settingsSchema.optional(),
  parameters: agentParametersSchema.optional(),
});

/** Returns the content, or the messages. */
function read(yaml: string, type: z.ZodType = schema): unknown {
  const result = parseConfigText(yaml, type);
  return 'spec' in result ? result.spec : result.problems.map(formatProblem).join('\n');
}

const numbered = (length: number, format: (n: number) => string): string =>
  Array.from({ length }, (_, n) => format(n)).join('');

describe('a YAML file', () => {
  it.each(['101', '004711', '0x00AB12', '0o17', '000', '2.10', '+1', '12345678901234567890', '1234e567', '.inf', 'no'])(
    'keeps %s as a text, a key and an option',
    (typed) => {
      expect(read(`name: ${typed}\noptions: { ${typed}: ${typed} }`)).toEqual({
        name: typed,
        options: { [typed]: typed },
      });
    },
  );

  it.each([
    ['settings: { log_file_mode: 0640, app.flag: True }', { settings: { log_file_mode: '0640', 'app.flag': 'True' } }],
    ['settings: { log_file_mode: 0o640, jit: True }', { settings: { log_file_mode: '416', jit: 'true' } }],
    ['settings: { seq_page_cost: 1.0, cluster_name: 1.0 }', { settings: { seq_page_cost: '1', cluster_name: '1.0' } }],
    ['settings: { max_connections: 0100, work_mem: 1e3 }', { settings: { max_connections: '100', work_mem: '1000' } }],
    ['settings: { auto_explain.log_analyze: True }', { settings: { 'auto_explain.log_analyze': 'true' } }],
    ['name: 東京\u30001', { name: '東京\u30001' }],
    ['parameters: { stop_escalate: 30.0, pgdb: 007 }', { parameters: { stop_escalate: '30', pgdb: '007' } }],
    ['port: &p 010\nname: *p', { port: 10, name: '010' }],
    ['name: &n db1\noptions: { *n : vm }', { name: 'db1', options: { db1: 'vm' } }],
    ['options: &o { a: 01 }\nlist: [{ <<: *o }]', { options: { a: '01' }, list: [{ a: '01' }] }],
    ['options: { <<: [{ a: 1, b: 1 }, { b: 2, c: 2 }], a: 0 }', { options: { a: '0', b: '1', c: '2' } }],
    ['name: >\n  “a”\n  b\n', { name: '“a” b' }],
    ['name: !!str 1\r\nport: 2\roptions: {}', { name: '1', port: 2, options: {} }],
    ['---\nname: a\n---\n# end\n', { name: 'a' }],
    ['%YAML 1.1\n---\nname: 2026-01-02', { name: '2026-01-02' }],
    ['\n```yaml\nname: a\n```\n', { name: 'a' }],
    ["name:\t'a\u00A0'  # \u200B “b”", { name: 'a\u00A0' }],
    ['name: می\u200Cرود', { name: 'می\u200Cرود' }],
  ])('%j is read', (yaml, content) => {
    expect(read(yaml)).toEqual(content);
  });

  it('has one spelling for the switch of a fence agent, but not for its user', () => {
    expect(read('{ ssl: True, username: True }', fenceOptions)).toEqual({ ssl: 'true', username: 'True' });
  });

  it('may use an alias in each entry of a list', () => {
    expect(read(`options: &o { a: b }\nlist:\n${'- *o\n'.repeat(500)}`)).toHaveProperty('list.499', { a: 'b' });
  });

  it.each([
    ['---\nname: b', 'a second YAML document'],
    ['name: !env NAME', 'a YAML tag'],
    ['name: *other', 'without an anchor'],
    ['name: {{ name }}', 'no templates'],
    ['name: “a”', 'a typographic quote'],
    ['name:\u00A0a', 'a no-break space (U+00A0)'],
    ['\u00A0\u00A0name: a', 'a no-break space (U+00A0)'],
    ['name: a\u200B', 'an invisible character (U+200B)'],
    ['"name\u200B": a', 'name<U+200B>'],
    ['```', 'a Markdown fence'],
    ['\tname: a', 'blanks in place of the tab'],
    ['name: "C:\\dir"', 'single quotes'],
    ['name: |\n  a\n  b', 'has a line break'],
    ['name: true', 'only in quotes'],
    ['port: 1', 'the key a second time'],
    ['options: { base: dc=example,dc=com }', 'a text with a comma needs quotes'],
    ['options: { <<: a }', 'a merge key'],
    ['options: { __proto__: a }', 'another name'],
    ['options: &o { <<: *o }', 'an alias within its own anchor'],
  ])('with %j is refused with line and cause', (line, cause) => {
    const message = read(`port: 1 # first\n${line}`);
    expect(message).toMatch(/^line 2,/);
    expect(message).toContain(cause);
  });

  it('with a number in quotes names the quotes', () => {
    expect(read('port: "1"')).toContain('without quotes');
  });

  it.each([
    ['32 levels', '['.repeat(10_000)],
    ['32 levels', '- '.repeat(10_000)],
    ['keys, values and signs', `[${'a,'.repeat(500_000)}]`],
    ['keys, values and signs', `- &a0 x\n${numbered(20, (n) => `- &a${n + 1} [*a${n}, *a${n}, *a${n}]\n`)}`],
    ['50000 lines', '\n'.repeat(1_000_000)],
    ['1 MB', `[&a ${'x'.repeat(100_000)}${', *a'.repeat(20)}]`],
    ['255 characters', `{ ${'k'.repeat(500_000)}: 1 }`],
    ['255 characters', `${'k'.repeat(2000)}: 1`],
    ['5000 keys', numbered(5001, (n) => `k${n}:\n`)],
    ['500 entries', `list: [${'{},'.repeat(501)}]`],
  ])('beyond the limit of %s is refused in one short line', (limit, yaml) => {
    expect(read(yaml)).toMatch(new RegExp(`^.{1,150}expected at most [\\d ]*${limit}$`));
  });

  it.each([
    ...['', '*', '&', '!', '!!', '!a!', '|', '>', '@', '%', '[', '{', ']', '"', '"\\U', "'a'"].map(
      (start) => `password: ${start}canary`,
    ),
    'password: { canary }',
    'password: { value: canary }',
    '{ password:canary }',
    '{ password: a,canary }',
    'pasword: canary',
    'settings: { primary_conninfo: password=canary }',
    'canary',
  ])('%j is refused without the password', (yaml) => {
    expect(read(yaml)).toMatch(/^line 1(?![^]*canary)/);
  });
});

describe('for any input', () => {
  const seeded = { seed: 1, numRuns: 500 };
  const pieces = [
    ...Array.from(' \t\r\n:,-?#[]{}|>\'"\\%01a“\u00A0\u200B\uFEFF\u0085\0'),
    ': ',
    '&a ',
    '*a',
    '<<',
    '---',
    '...',
    '```',
    'name',
    'true',
    'null',
  ];
  const awkward = fc.string({ unit: fc.constantFrom(...pieces) });

  it.each(['any', 'flow'] as const)('what is written in the style %s reads back equal', async (collectionStyle) => {
    const values = fc.dictionary(awkward, fc.oneof(awkward, fc.integer(), fc.boolean(), fc.array(awkward)), {
      maxKeys: 3,
    });
    const property = fc.property(values, (value) => {
      expect(read(formatYaml(value, { collectionStyle }), z.unknown())).toEqual(value);
    });
    await fc.assert(property, seeded);
  });

  it('the file of cfha init reads back equal', async () => {
    const property = fc.property(awkward, awkward, (identity, username) => {
      const file = { ssh: { identity }, fencing: { options: { username } } };
      expect(read(formatCommentedFile(file), z.unknown())).toMatchObject(file);
    });
    await fc.assert(property, { ...seeded, numRuns: 20 });
  });

  it('the reader gives the content, or problems with their lines', async () => {
    const property = fc.property(fc.constantFrom('', 'name: ', 'options:\n  '), awkward, (start, rest) => {
      const result = parseConfigText(start + rest, schema);
      return 'spec' in result || result.problems[0]?.at !== undefined;
    });
    await fc.assert(property, seeded);
  });
});
