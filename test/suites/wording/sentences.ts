// Finds sentences that are too long, in pages and in comments.

export const maxWords = 35;

type Passage = Readonly<{ line: number; text: string }>;

const comments = /^ *\/\*\*[^]*?\*\/|(?:^ *\/\/.*\n)+/gm;
const commentMarks = /^ *(\/\/|\/?\*+\/?) ?|\*\//gm;
const paragraphs = /(?:^.+\n?)+/gm;
const codeBlocks = /^ *```[^]*?```/gm;

/** A line of a table, or of an indented example. */
const dataLines = /^( *\|| {4}).*/gm;

/** The end of a sentence or of a paragraph, and the start of an item of a list. */
const boundaries = /[.?!][)*"”]*\s+|\n\s*\n|\n *(?:-|\d+\.) /;

function listPassages(text: string, file: string): readonly Passage[] {
  const isPage = file.endsWith('.md');
  const source = isPage ? text.replaceAll(codeBlocks, (block) => block.replaceAll(/.+/g, '')) : text;
  return [...source.matchAll(isPage ? paragraphs : comments)].map(({ 0: found, index }) => ({
    line: source.slice(0, index).split('\n').length,
    text: isPage ? found : found.replaceAll(commentMarks, ''),
  }));
}

/**
 * Returns the first words of each sentence with more than `maxWords` words, and the line of its paragraph. A code span
 * is one word.
 */
export function findLongSentences(text: string, file: string): readonly Passage[] {
  return listPassages(text, file).flatMap(({ line, text: passage }) =>
    passage
      .replaceAll(dataLines, '')
      .replaceAll(/`[^`]*`/g, 'CODE')
      .split(boundaries)
      .map((sentence) => sentence.split(/\s+/).filter((word) => /\w/.test(word)))
      .filter((words) => words.length > maxWords)
      .map((words) => ({ line, text: words.slice(0, 6).join(' ') })),
  );
}
