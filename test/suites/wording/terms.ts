// Words that a reader of this field stumbles over, and what to write instead. docs/concepts/glossary.md has the words
// of the field.

/** A pattern, matched at the borders of words in any case, and the word to use. */
export type Term = Readonly<{ pattern: string; instead: string }>;

export const terms: readonly Term[] = [
  { pattern: 'anew', instead: 'again' },
  { pattern: 'whoever', instead: 'the noun: an administrator, a client, the server' },
  { pattern: 'somebody', instead: 'the noun: an administrator, another user' },
  { pattern: 'nobody', instead: 'no node, no client, no standby …' },
  { pattern: "a person('s)?|a person’s", instead: 'an administrator' },
  { pattern: 'so many', instead: 'the number, or its name' },
  { pattern: 'as against', instead: 'unlike' },
  { pattern: 'for want of', instead: 'without, because … is missing' },
  { pattern: 'all the same', instead: 'still' },
  { pattern: 'go(es)? on(?! the )|going on|went on', instead: 'continue' },
  { pattern: 'begun', instead: 'started' },
  { pattern: 'shall', instead: 'must, will' },
  { pattern: 'is had|be had', instead: 'is available' },
  { pattern: 'made whole', instead: 'completed' },
  { pattern: 'at rest', instead: 'stopped, or idle' },
  { pattern: 'is told|are told|was told|been told', instead: 'is reported' },
  { pattern: 'thereby|therein|thereof|whereby', instead: 'a sentence of its own' },
];

/** Names that others define: the user `nobody`, and a state that programs read from JSON lines. */
const names = /(['"])(nobody|begun)\1|(user=|as_user |-u )nobody/g;

/** Names, options and paths in a page or a comment. In code the same quotes enclose a message, which is checked. */
const codeSpans = /`[^`\n]*`/g;

const isCode = (file: string, line: string): boolean => file.endsWith('.ts') && !/^\s*(\/\/|\/?\*)/.test(line);

/** Returns each term that the text has, with its line (from 1). */
export function findTerms(
  text: string,
  file: string,
): readonly Readonly<{ line: number; found: string; instead: string }>[] {
  return text.split('\n').flatMap((line, index) => {
    const plain = (isCode(file, line) ? line : line.replaceAll(codeSpans, '``')).replaceAll(names, '');
    return terms.flatMap(({ pattern, instead }) =>
      [...plain.matchAll(new RegExp(`(?<![\\w-])(?:${pattern})(?![\\w-])`, 'gi'))].map(([found]) => ({
        line: index + 1,
        found,
        instead,
      })),
    );
  });
}
