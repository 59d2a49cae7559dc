// Formats the tables of the generated pages.
export type Row = readonly string[];

/** Returns a Markdown table. A `|` in a cell is escaped, because it would end the cell even in a code span. */
export function formatTable(head: Row, rows: readonly Row[]): string {
  const formatRow = (cells: Row): string => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |\n`;
  return [head, head.map(() => '---'), ...rows].map(formatRow).join('');
}
