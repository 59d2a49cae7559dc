// Parses XML into plain elements, with xml2js.
import { Parser } from 'xml2js/lib/parser.js';
import { OperationalError } from '../../host/processes/exec.ts';
import { formatLimit, limits } from '../../limits.ts';
import type { Element } from './element.ts';

/** An element as xml2js gives it. No XML name begins with `#` or `$`, so no child can replace these keys. */
type Parsed = Readonly<{ '#name': string; $?: Record<string, string>; $$?: readonly Parsed[] }>;

const options = { explicitRoot: false, explicitChildren: true, preserveChildrenOrder: true, charkey: '#text' };

/**
 * Returns the root element, without the text between the elements. Throws `OperationalError` unless `text` is one
 * complete document.
 */
export function parseXmlDocument(text: string): Element {
  const roots: (Parsed | null)[] = [];
  const errors: Error[] = [];
  const counters = [createPartCounter()];
  // The callback of parseString would be called at the end of the root element, and so miss what follows it.
  new Parser({ ...options, tagNameProcessors: counters, attrNameProcessors: counters })
    .on('end', (root: Parsed | null) => roots.push(root))
    .on('error', (error: Error) => errors.push(error))
    .parseString(text);
  const root = roots[0];
  const error = errors[0];
  if (error !== undefined) throw new OperationalError(`invalid XML: ${error.message.replaceAll('\n', '; ')}`);
  if (root == null || roots.length > 1) throw new OperationalError('invalid XML: expected one root element');
  return toElement(root);
}

/** The memory grows with the number of elements and attributes, whatever the size of the text is. */
function createPartCounter(): (name: string) => string {
  let parts = 0;
  return (name) => {
    if (++parts > limits.xmlParts.max) throw new Error(`it has more than ${formatLimit(limits.xmlParts)}`);
    return name;
  };
}

/** Has no recursion, so that no depth overflows the stack. */
function toElement(root: Parsed): Element {
  const begin = (parsed: Parsed) => ({ name: parsed['#name'], attributes: parsed.$ ?? {}, children: [] as Element[] });
  const element = begin(root);
  const pending = [{ parsed: root, element }];
  for (const parent of pending)
    for (const parsed of parent.parsed.$$ ?? []) {
      const child = begin(parsed);
      parent.element.children.push(child);
      pending.push({ parsed, element: child });
    }
  return element;
}
