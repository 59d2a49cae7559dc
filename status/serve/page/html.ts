// Builds HTML in which every string is text: only `element` makes markup. Pure.
import { escapeMarkup, formatElement } from '../../../lib/markup.ts';

export type Html = { readonly markup: string };

/** `false` and `undefined` stand for a part that is left out. */
export type Content = Html | string | false | undefined | readonly Content[];

export function element(
  name: string,
  attributes: Readonly<Record<string, string | number>>,
  ...content: readonly Content[]
): Html {
  return { markup: formatElement(name, attributes, formatContent(content)) };
}

function formatContent(content: Content): string {
  if (content === undefined || content === false) return '';
  if (typeof content === 'string') return escapeMarkup(content);
  return 'markup' in content ? content.markup : content.map(formatContent).join('');
}
