import { constants } from 'node:os';
import { expect, test } from '@jest/globals';
import { catalogues, documentedMessages, type Catalogue } from '../../../../cli/codes/catalogues.ts';
import { retiredCodes, type Successors } from '../../../../meta/retired-codes.ts';
import { productSources } from '../../product-sources.ts';

/** The places where a source has codes. */
const places = [
  /\b(?:code|reason)\??(?::| =| [=!]==) (?:[^,;{}\n]* \? )?'\w+'(?: [:|] '\w+')*/g,
  /\btype \w*(?:Code|Reason) =[^;]*;/g,
  /^ {2}[A-Z_]+(?=: (?:\(|\[\s*['`]))/gm,
  /['` ]\[[A-Z]+_[A-Z_]+\]|cfha explain [A-Z_]+/g,
];

function findCodes(source: string): readonly string[] {
  const takers = [...source.matchAll(/(\w+)(?: = )?\(\s*(?:code|reason): /g)];
  const calls = takers.map(([, name = '']) => new RegExp(`\\b${name}\\(\\s*'\\w+'`, 'g'));
  const texts = [...places, ...calls].flatMap((place) => source.match(place) ?? []);
  return texts.flatMap((text) => text.match(/\b[A-Z][A-Z_]{2,}\b/g) ?? []);
}

/** The first words of the attribute `obstacle`. */
const obstacleKinds = ['REPLAY_PAUSED', 'LIMITS_BELOW', 'SETTING_OUTRANKS', 'LOGIN_REFUSED', 'FULL'];

/** True for those words, for the errors of the system and of Node.js, and for the placeholder in help texts. */
const isForeign = (code: string): boolean =>
  obstacleKinds.includes(code) ||
  Object.hasOwn(constants.errno, code) ||
  /^(ERR_|ENOTFOUND$|EUCLEAN$|CODE$)/.test(code);

test.each([
  "return { code: 'NEW_ONE', says };",
  "return { reason: isLate ? 'late' : 'NEW_ONE' };",
  "if (problem.code === 'NEW_ONE') return;",
  "type JobCode =\n  | 'NEW_ONE';",
  "const problems = {\n  NEW_ONE: ['text', 'remedy'],\n};",
  "const refuse = (code: string) => code;\nrefuse('NEW_ONE');",
  'print(`[NEW_ONE] text`);',
])('the search finds the code in %j', (source) => expect(findCodes(source)).toEqual(['NEW_ONE']));

test('the registry has every code of the product’s source', () => {
  const registered = new Set(documentedMessages.map(({ code }) => code));
  const found = productSources.flatMap(({ path, code: source }) => findCodes(source).map((code) => ({ path, code })));
  expect(found.length).toBeGreaterThan(registered.size);
  expect(found.filter(({ code }) => !registered.has(code) && !isForeign(code))).toEqual([]);
});

const declared = documentedMessages.map(({ code }) => code);

test('no name is declared twice', () => {
  expect(declared.filter((code, n) => declared.indexOf(code) !== n)).toEqual([]);
});

test('another catalogue declares each shared code', () => {
  const shared = Object.values<Catalogue>(catalogues).flatMap((catalogue) => catalogue.shared ?? []);
  expect(shared.filter((code) => !declared.includes(code))).toEqual([]);
});

test('a retired code leads to codes of today', () => {
  const successors = Object.values<Successors>(retiredCodes).flatMap((codes) => Object.values(codes).flat());
  expect(successors.filter((code) => !declared.includes(code))).toEqual([]);
});
