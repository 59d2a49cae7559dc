// Reads and writes sizes. As in PostgreSQL, each unit is 1024 times the previous one.
export const kilobyte = 1024;
export const megabyte: number = 1024 * kilobyte;

const printedUnits: readonly string[] = ['bytes', 'kB', 'MB', 'GB', 'TB'];

/** Returns a number of bytes with its unit and at most one decimal, such as `16 MB` or `1.5 GB`. */
export function formatSize(bytes: number): string {
  const countIn = (power: number): number => Number((bytes / kilobyte ** power).toFixed(power === 0 ? 0 : 1));
  const power = [0, 1, 2, 3].find((one) => Math.abs(countIn(one)) < kilobyte) ?? 4;
  return `${countIn(power)} ${printedUnits[power] ?? ''}`;
}
