// Escapes text for XML and HTML.
import { getOwn } from './own-property.ts';
const markupEntities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/** Escapes the text, and removes control characters, which XML 1.0 does not allow. */
export function escapeMarkup(text: string): string {
  return text
    .replace(/[\u0000-\u0008\u000b\u000c\u000e-\u001f]/g, '')
    .replace(/[&<>"']/g, (one) => getOwn(markupEntities, one) ?? one);
}

type MarkupAttributes = Readonly<Record<string, string | number>>;

/** Returns an XML element. `inner`: the content, which the caller must have escaped. */
export function formatElement(name: string, attributes: MarkupAttributes, ...inner: readonly string[]): string {
  const pairs = Object.entries(attributes).map(([key, value]) => ` ${key}="${escapeMarkup(String(value))}"`);
  return inner.length === 0 ? `<${name}${pairs.join('')}/>` : `<${name}${pairs.join('')}>${inner.join('')}</${name}>`;
}
