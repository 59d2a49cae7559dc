import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, jest } from '@jest/globals';
import * as fc from 'fast-check';
import { OperationalError } from '../../../../../lib/host/processes/exec.ts';
import { limits } from '../../../../../lib/limits.ts';
import { parseXmlDocument } from '../../../../../lib/pacemaker/cib/xml-parser.ts';
import type { Element } from '../../../../../lib/pacemaker/cib/element.ts';

const recording = readFileSync(join(import.meta.dirname, '../../../../recordings/cibadmin/2.1.5/region.xml'), 'utf8');

const name = fc.stringMatching(/^[a-z_][a-z0-9_.-]{0,8}$/);
const attributes = fc.dictionary(name, fc.string({ unit: 'binary' }).map(printable), { maxKeys: 4 });
const { element } = fc.letrec<{ element: Element }>((tie) => ({
  element: fc.oneof(
    { maxDepth: 4 },
    fc.record({ name, attributes, children: fc.constant([]) }),
    fc.record({ name, attributes, children: fc.array(tie('element'), { maxLength: 3 }) }),
  ),
}));

/** What XML can hold, and what its attributes keep: blanks there are normalised by other readers. */
function printable(text: string): string {
  return text.replace(/[^ -~\u00a0-\ud7ff]/g, '');
}

function print({ name: tag, attributes, children }: Element): string {
  const escape = (value: string) =>
    value.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;').replaceAll('>', '&gt;');
  const pairs = Object.entries(attributes).map(([key, value]) => ` ${key}="${escape(value)}"`);
  return `<${tag}${pairs.join('')}${children.length === 0 ? '/>' : `>\n  ${children.map(print).join('\n')}\n</${tag}>`}`;
}

describe('parseXmlDocument', () => {
  it('reads every document back', async () => {
    await fc.assert(
      fc.property(element, (root) =>
        expect(parseXmlDocument(`<?xml version="1.0"?>\n<!-- x -->${print(root)}\n`)).toEqual(root),
      ),
    );
  });

  it('refuses a document truncated anywhere', () => {
    for (let n = 0; n < recording.trimEnd().length; n += 13)
      expect(() => parseXmlDocument(recording.slice(0, n))).toThrow(OperationalError);
  });

  it('reads any depth, and a value that is longer than the buffers of sax', () => {
    expect(parseXmlDocument('<a>'.repeat(50_000) + '</a>'.repeat(50_000)).children).toHaveLength(1);
    expect(parseXmlDocument(`<a b="${'x'.repeat(200_000)}"/>`).attributes['b']).toHaveLength(200_000);
  });

  it('knows the entities, and refuses two roots, text outside the root, and other closing tags', () => {
    expect(parseXmlDocument(`<a b='&lt;&gt;&amp;&quot;&apos;&#65;&#x42;'/>`).attributes).toEqual({ b: `<>&"'AB` });
    for (const text of ['', '<a/><b/>', '<a/>text', '<a/><b', '<a></b>', '<a b=c/>', '<a b="1" b/>', '{}']) {
      expect(() => parseXmlDocument(text)).toThrow(OperationalError);
    }
  });
});

it('refuses more parts than the memory holds', () => {
  const lowered = jest.replaceProperty(limits.xmlParts, 'max', 2 as typeof limits.xmlParts.max);
  expect(parseXmlDocument('<a b=""/>').name).toBe('a');
  expect(() => parseXmlDocument('<a b=""><c/></a>')).toThrow('more than 2 elements and attributes');
  lowered.restore();
});
