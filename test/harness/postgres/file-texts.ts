// Random lines of pg_hba.conf and postgresql.conf, as people type them and editors save them. Many are invalid.
import * as fc from 'fast-check';

type Text = fc.Arbitrary<string>;

const oneOf = (...texts: string[]): Text => fc.constantFrom(...texts);
const joined = (...parts: Text[]): Text => fc.tuple(...parts).map((texts) => texts.join(''));
const repeated = (unit: Text, maxLength: number): Text => fc.string({ unit, minLength: 1, maxLength });
const maybeQuoted = (text: Text): Text => text.chain((one) => oneOf(one, one, `"${one}"`));

/** The byte of ü in Latin-1, as `decodeLosslessly` returns it. */
const latin1 = '\udcfc';
const lineEnd = oneOf('', '', '\r', ' ', '\t\r', ' # why', `#${latin1} "'\r`);

const gap = fc.oneof({ weight: 9, arbitrary: oneOf(' ', '\t', '   ') }, oneOf(' \\\n', ' \\\r\n  ', ' ,', '\u00a0'));
const name = fc.oneof(
  maybeQuoted(oneOf('all', 'app', 'replication', 'sameuser', '+staff', '/^app_.*$', 'Büro', `b${latin1}ro`)),
  oneOf('"a b"', '"a,b"', '"a#b"', '"a""b"', 'a"b c"d', '"@a"', '""'),
);
const names = fc.oneof(name, joined(name, oneOf(',', ', ', ',,'), name));
const address = fc.oneof(
  maybeQuoted(oneOf('10.1.2.0/24', '10.1/16', '10/8', '010.0x1.2/024', 'fd00::/64', 'all', 'samenet', '.example.com')),
  oneOf('10.1.0.0 255.255.0.0', '"10.1" "255.255.0"', '::1 ffff::', '10.1.2.3', '10.1.2.300'),
);
const method = fc.oneof(
  maybeQuoted(oneOf('trust', 'md5', 'scram-sha-256', 'reject', 'ident')),
  oneOf('ident map=a', 'ident map="a, b"', 'ident "map=a#b"', 'ident map="open', 'md5,trust', '', 'md5 # and \\'),
);

export const accessLine: Text = fc.oneof(
  joined(maybeQuoted(oneOf('host', 'hostnossl')), gap, names, gap, names, gap, address, gap, method, lineEnd),
  joined(oneOf('local', ' local', '#local', '\ufefflocal'), gap, names, gap, names, gap, method, lineEnd),
);

const quotedPart = oneOf('a', ' ', '#', '=', "''", "\\'", '\\\\', '\\t', '\\q', '\\303\\274', '\\0', 'ü', latin1, '"');
const value = fc.oneof(
  repeated(quotedPart, 5).map((text) => `'${text}'`),
  repeated(oneOf('a', 'MB', '1', '0x', 'e', '.', '-', '+', '/', ':', 'ü', latin1, "'", ' ', '*'), 4),
);
const settingName = oneOf('app.a', 'App.B', ' app.c', 'app.Ü', 'app.a.b', 'app.a$', '\ufeffapp.a', '#app.a');

export const settingLine = joined(settingName, oneOf(' = ', '=', ' ', '\t=\t', '', '\u00a0='), value, lineEnd);
