// Parses XML into plain elements. Parsing the CIB of two nodes (15 kB) takes less than 1 ms. xml2js would take 8 ms, a fifth of the time of
// a monitor action. This parser accepts what libxml2 writes: elements, attributes, white space and comments. The parser refuses anything
// else, and every incomplete document. test/unit/lib/pacemaker/cib/xml-parser.test.ts compares this parser with xml2js.
import { OperationalError } from '../../host/processes/exec.ts';
import { formatLimit, limits } from '../../limits.ts';
import { getOwn } from '../../own-property.ts';
import type { Element } from './element.ts';

const attributePattern = /\s+([\w.:-]+)=(?:"([^"<]*)"|'([^'<]*)')/y;
const openingPattern = /<([A-Za-z_][\w.:-]*)/y;
const openingEndPattern = /\s*(\/?)>/y;
const closingPattern = /<\/([A-Za-z_][\w.:-]*)\s*>/y;
const blankPattern = /(?:\s+|<\?[^>]*\?>|<!--[^]*?-->)+/y;
const blankOrTextPattern = /(?:[^<]+|<\?[^>]*\?>|<!--[^]*?-->|<!\[CDATA\[[^]*?\]\]>)+/y;
const entityPattern = /&(?:#(\d+)|#x([0-9a-fA-F]+)|(\w+));/g;
const namedEntities: Readonly<Record<string, string>> = { lt: '<', gt: '>', amp: '&', quot: '"', apos: "'" };

type UnfinishedElement = {
  readonly name: string;
  readonly attributes: Record<string, string>;
  readonly children: UnfinishedElement[];
};

/** Returns the root element of an XML document. Throws `OperationalError` with the offset if the text is not one complete document. */
export function parseXmlDocument(text: string): Element {
  return scanDocument({ text, ignored: blankPattern, at: 0, parts: 0 });
}

/**
 * Returns the root element of an XML document that has text between its elements. The text is ignored. Throws `OperationalError`, as
 * `parseXmlDocument` does.
 */
export function parseXmlIgnoringText(text: string): Element {
  return scanDocument({ text, ignored: blankOrTextPattern, at: 0, parts: 0 });
}

type ScanPosition = { readonly text: string; readonly ignored: RegExp; at: number; parts: number };

function scanDocument(reader: ScanPosition): Element {
  skipBlank(reader);
  const root = readOpeningTag(reader);
  const path = root.empty ? [] : [root.element];
  for (let inner = path.at(-1); inner !== undefined; inner = path.at(-1)) {
    skipBlank(reader);
    const close = matchPattern(reader, closingPattern);
    if (close === undefined) {
      const { element, empty } = readOpeningTag(reader);
      inner.children.push(element);
      if (!empty) path.push(element);
    } else if (close[1] === inner.name) path.pop();
    else throwInvalidXml(reader, `</${inner.name}>`);
  }
  skipBlank(reader);
  if (reader.at < reader.text.length) throwInvalidXml(reader, 'the end');
  return root.element;
}

function matchPattern(reader: ScanPosition, pattern: RegExp): RegExpExecArray | undefined {
  pattern.lastIndex = reader.at;
  const found = pattern.exec(reader.text);
  if (found === null) return undefined;
  reader.at = pattern.lastIndex;
  return found;
}

function skipBlank(reader: ScanPosition): void {
  matchPattern(reader, reader.ignored);
}

function readOpeningTag(reader: ScanPosition): { readonly element: UnfinishedElement; readonly empty: boolean } {
  const name = matchPattern(reader, openingPattern)?.[1] ?? throwInvalidXml(reader, 'an element');
  const attributes: [string, string][] = [];
  countPart(reader);
  for (
    let pair = matchPattern(reader, attributePattern);
    pair !== undefined;
    pair = matchPattern(reader, attributePattern)
  ) {
    countPart(reader);
    attributes.push([pair[1] ?? '', decodeEntities(pair[2] ?? pair[3] ?? '')]);
  }
  const end = matchPattern(reader, openingEndPattern) ?? throwInvalidXml(reader, 'the end of an element');
  return { element: { name, attributes: Object.fromEntries(attributes), children: [] }, empty: end[1] === '/' };
}

/** The memory grows with the number of parts, whatever the size of the text is. */
function countPart(reader: ScanPosition): void {
  if (++reader.parts > limits.xmlParts.max)
    throw new OperationalError(`the XML has more than ${formatLimit(limits.xmlParts)}`);
}

export function decodeEntities(value: string): string {
  return value.includes('&') ? value.replace(entityPattern, decodeEntity) : value;
}

function decodeEntity(all: string, ...[decimal, hexadecimal, name]: readonly (string | undefined)[]): string {
  const code = Number(decimal ?? `0x${hexadecimal ?? ''}`);
  return name === undefined && code <= 0x10ffff
    ? String.fromCodePoint(code)
    : (getOwn(namedEntities, name ?? '') ?? all);
}

function throwInvalidXml({ text, at }: ScanPosition, expected: string): never {
  throw new OperationalError(`invalid XML: expected ${expected} at character ${at} of ${text.length}`);
}
