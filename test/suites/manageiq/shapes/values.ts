// Column types, each with a generator of values in its input syntax.
import * as fc from 'fast-check';

export const customTypesSql = `create extension citext; create extension hstore; create extension ltree;
 create type mood as enum ('', 'NULL', 'a,b'); create type duo as (a int, b text); create domain document as jsonb`;

const awkward = fc.constantFrom(
  '"',
  "'",
  '\\',
  ',',
  '(',
  ')',
  '{',
  '}',
  ' ',
  '\n',
  '\t',
  'NULL',
  'ü',
  '😀',
  '\uFFFD',
  '%s',
  '$1',
);
export const texts = fc.string({
  unit: fc.oneof(awkward, fc.string({ unit: 'grapheme', maxLength: 1 })),
  maxLength: 6,
});

/** Too long and too random to stay in its row, even when compressed. */
const toasted = fc.uint8Array({ minLength: 4000, maxLength: 5000 }).map((bytes) => Buffer.from(bytes).toString('hex'));
const documents = fc.oneof(
  fc.constantFrom('null', '"null"', ' {"a" : 1, "a":2.0} ', '1e400'),
  fc.json({ maxDepth: 2 }),
);
const one = (...values: readonly string[]): fc.Arbitrary<string> => fc.constantFrom(...values);

export const valueTypes = Object.entries({
  text: fc.oneof(texts, toasted),
  'char(5)': one('', ' a', 'a '),
  bytea: fc.oneof(one('', '\\x00ff'), toasted),
  json: documents,
  jsonb: documents,
  document: documents,
  'jsonb[]': one('{"null",NULL}', '{"[1]","[2]"}'),
  float8: fc.oneof(one('-0', 'NaN', '-Infinity'), fc.double().map(String)),
  float4: fc.float().map(String),
  numeric: one('1.0', '1.00', 'NaN', '123456789012345678901234567890.000000000000000000001'),
  money: one('-0.01', '1234567.89'),
  boolean: one('t', 'f'),
  'int[]': one('[0:1]={1,2}', '{1,2}', '{}', '{{1,NULL},{3,4}}'),
  'text[]': one('{"",NULL,"NULL"}', '[-2:-2]={"a\\\\b"}'),
  timestamptz: one('infinity', '0044-03-15 12:00 BC', '2026-10-25 02:30:00.000001+02'),
  timetz: one('24:00+00', '01:02:03.4-11:30'),
  interval: one('1 day', '24 hours', '-1 mon +2 days -00:00:00.000001'),
  numrange: one('empty', '(,)', '[1.0,2.50)'),
  'bit(3)': one('010', '111'),
  inet: one('192.0.2.1', '192.0.2.1/24', '::1'),
  point: one('(0.1,-0)', '(NaN,1e300)'),
  'box[]': one('{(1,1),(0,0);(3,3),(2,2)}'),
  xml: one('a<b/>', '<a> &amp; </a>'),
  tsvector: one('', "'a b':1A c:2"),
  hstore: one('', 'a=>NULL, "b c"=>""'),
  mood: one('', 'NULL', 'a,b'),
  duo: one('(,)', '(1,"")', '(,"a""b")'),
});

/** Each function returns a different value for each `n`. */
export const keyTypes = Object.entries<(n: number, text: string) => string>({
  int: (n) => String((n - 60) * 7919),
  bigint: (n) => String(BigInt(n) * 2n ** 50n - 2n ** 63n),
  text: (n, text) => `${text}-${n}`,
  citext: (n, text) => `A${text}-${n}`,
  'char(9)': (n) => ` ${n}`,
  uuid: (n) => String(n).padStart(32, 'f'),
  numeric: (n) => `${n}.10`,
  bytea: (n) => `\\000${n}`,
  timestamptz: (n) => `${2000 + n}-01-01 00:00:00.5+05`,
  'int[]': (n) => `[0:1]={${n},NULL}`,
  ltree: (n) => `top.n${n}`,
  duo: (n) => `(${n},)`,
});

/** Keywords, names that need quotes, and names that a query might use as an alias. */
export const columnNames = [
  ...'r t key keys nth text hash block bytes line start data whole count own label version sent0 kept0 staged'.split(
    ' ',
  ),
  'select',
  'ID',
  '__proto__',
  'constructor',
  '7',
  'a "b".c',
  "it's $1 \\",
  'größe',
];
