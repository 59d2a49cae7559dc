// Formats the tables of the generated pages.
export type Row = readonly string[];

/** Returns a Markdown table. A `|` in a cell is escaped, because it would end the cell even in a code span. */
export function formatTable(head: Row, rows: readonly Row[]): string {
  const formatRow = (cells: Row): string => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |\n`;
  return [head, head.map(() => '---'), ...rows].map(formatRow).join('');
}

/** A shorter text is quicker to read than a reference to it. */
const minimumWordsToReplace = 7;

/** Returns a row's name, as a link if its first cell has an anchor. */
function formatReference([name = '']: Row): string {
  return name.replace(/^<a id="([^"]+)"><\/a>(.+)$/, '[$2](#$1)');
}

/**
 * Returns the rows, with a reference to an earlier row in place of each long cell that repeats that row's cell. A cell
 * that starts with "See" stays, because it is a reference itself.
 */
export function replaceRepeatedCells(rows: readonly Row[]): readonly Row[] {
  return rows.map((row) =>
    row.map((cell, column) => {
      const firstRow = rows.find((other) => other[column] === cell) ?? row;
      const stays = firstRow === row || cell.split(' ').length < minimumWordsToReplace || cell.startsWith('See ');
      return stays ? cell : `as for ${formatReference(firstRow)}`;
    }),
  );
}
