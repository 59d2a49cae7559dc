// Formats a warning as a box, so that an administrator does not miss it among other lines.

const boxWidth = 78;

/**
 * Returns a box of ASCII characters with a title. Each paragraph is wrapped; an empty line separates it from the next.
 */
export function formatBox(title: string, paragraphs: readonly string[]): string {
  const inner = boxWidth - 4;
  const lines = paragraphs.flatMap((text, i) => [...(i === 0 ? [] : ['']), ...wrapWords(text, inner)]);
  const head = `+- ${title} `;
  return [
    `${head.padEnd(boxWidth - 1, '-')}+`,
    ...lines.map((line) => `| ${line.padEnd(inner)} |`),
    `+${'-'.repeat(boxWidth - 2)}+`,
    '',
  ].join('\n');
}

/** Breaks a text into lines of at most this width. A longer word gets a line of its own. */
export function wrapWords(text: string, width: number): string[] {
  const lines = [''];
  for (const word of text.split(' ')) {
    const last = lines.at(-1) ?? '';
    if (last === '') lines[lines.length - 1] = word;
    else if (last.length + 1 + word.length <= width) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines;
}
