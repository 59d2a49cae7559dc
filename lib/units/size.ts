// Reads and writes sizes. As in PostgreSQL, each unit is 1024 times the previous one.
export const kilobyte = 1024;
export const megabyte: number = 1024 * kilobyte;

const sizePattern = /^(\d+(?:\.\d+)?)\s*(?:([kmgt])(?:i?b)?|(b|bytes?))?$/i;

/**
 * Returns the bytes of a text such as `16MB`, `1.5 GB` or `2GiB`; undefined for any other text. A number without a unit
 * counts in `plainUnit`, and is no size without that argument.
 */
export function parseSize(text: string, plainUnit?: number): number | undefined {
  const [, count, prefix, bytesWord] = sizePattern.exec(text.trim()) ?? [];
  const withoutPrefix = bytesWord === undefined ? plainUnit : 1;
  const unit = prefix === undefined ? withoutPrefix : kilobyte ** ('kmgt'.indexOf(prefix.toLowerCase()) + 1);
  const bytes = Number(count) * (unit ?? NaN);
  return Number.isFinite(bytes) ? bytes : undefined;
}

const printedUnits: readonly string[] = ['bytes', 'kB', 'MB', 'GB', 'TB'];

/** Returns a number of bytes with its unit and at most one decimal, such as `16 MB` or `1.5 GB`. */
export function formatSize(bytes: number): string {
  const countIn = (power: number): number => Number((bytes / kilobyte ** power).toFixed(power === 0 ? 0 : 1));
  const power = [0, 1, 2, 3].find((one) => Math.abs(countIn(one)) < kilobyte) ?? 4;
  return `${countIn(power)} ${printedUnits[power] ?? ''}`;
}
