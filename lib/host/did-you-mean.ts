// Suggests a known word for a misspelt one.

/** Returns the known word that is most similar to the given one; undefined if all differ too much. */
export function findClosestWord(given: string, known: readonly string[]): string | undefined {
  const most = Math.max(1, Math.floor(given.length / 3));
  const measured = known
    .filter((word) => Math.abs(word.length - given.length) <= most)
    .map((word) => ({ word, apart: calculateEditDistance(given.toLowerCase(), word.toLowerCase()) }))
    .filter(({ apart }) => apart <= most)
    .toSorted((a, b) => a.apart - b.apart);
  return measured[0]?.word;
}

type DistanceRow = readonly number[];

/** Returns the number of inserted, deleted, changed and swapped letters between two words (optimal string alignment). */
function calculateEditDistance(a: string, b: string): number {
  const rows: DistanceRow[] = [Array.from({ length: b.length + 1 }, (_, j) => j)];
  for (let i = 1; i <= a.length; i++) rows.push(calculateNextRow(rows, i, { a, b }));
  return rows.at(-1)?.at(-1) ?? 0;
}

function calculateNextRow(rows: readonly DistanceRow[], i: number, { a, b }: { a: string; b: string }): DistanceRow {
  const at = (row: number, column: number) => rows[row]?.[column] ?? Infinity;
  return Array.from(b).reduce<number[]>(
    (row, letter, before) => {
      const changed = at(i - 1, before) + (a[i - 1] === letter ? 0 : 1);
      const swapped = a[i - 1] === b[before - 1] && a[i - 2] === letter ? at(i - 2, before - 1) + 1 : Infinity;
      return [...row, Math.min((row[before] ?? 0) + 1, at(i - 1, before + 1) + 1, changed, swapped)];
    },
    [i],
  );
}
