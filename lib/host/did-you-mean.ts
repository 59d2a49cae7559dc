// Suggests a known word for a misspelt one.

/** Returns the known word that is most similar to the given one; undefined if all differ too much. */
export function findClosestWord(given: string, known: readonly string[]): string | undefined {
  const most = Math.max(1, Math.floor(given.length / 3));
  const measured = known
    .filter((word) => Math.abs(word.length - given.length) <= most && countMissingLetters(given, word) <= most)
    .map((word) => ({ word, apart: calculateEditDistance(given.toLowerCase(), word.toLowerCase()) }))
    .filter(({ apart }) => apart <= most)
    .toSorted((a, b) => a.apart - b.apart);
  return measured[0]?.word;
}

/** Each letter that the word lacks takes one edit. Counting them is much faster than calculating the distance. */
function countMissingLetters(given: string, word: string): number {
  const letters = word.toLowerCase();
  return Array.from(given.toLowerCase()).filter((letter) => !letters.includes(letter)).length;
}

type DistanceRow = readonly number[];

/**
 * Returns the number of inserted, deleted, changed and swapped letters between two words (optimal string alignment).
 */
function calculateEditDistance(a: string, b: string): number {
  const rows: DistanceRow[] = [Array.from({ length: b.length + 1 }, (_, j) => j)];
  for (let i = 1; i <= a.length; i++) rows.push(calculateNextRow(rows, i, { a, b }));
  return rows.at(-1)?.at(-1) ?? 0;
}

function calculateNextRow(rows: readonly DistanceRow[], i: number, { a, b }: { a: string; b: string }): DistanceRow {
  const last = rows.at(-1) ?? [];
  const beforeLast = rows.at(-2) ?? [];
  const at = (row: DistanceRow, column: number): number => row[column] ?? Infinity;
  const row = [i];
  for (let j = 1; j <= b.length; j++) {
    const changed = at(last, j - 1) + (a[i - 1] === b[j - 1] ? 0 : 1);
    const swapped = a[i - 1] === b.charAt(j - 2) && a.charAt(i - 2) === b[j - 1] ? at(beforeLast, j - 2) + 1 : Infinity;
    row.push(Math.min(at(row, j - 1) + 1, at(last, j) + 1, changed, swapped));
  }
  return row;
}
