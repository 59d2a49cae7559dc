// Reads the columns of an SQL row. Each function throws `OperationalError` with the name of the column if its value has
// another type.
import { OperationalError } from '../../host/processes/exec.ts';
import { parseJson } from '../../json.ts';
import { getOwn } from '../../own-property.ts';
import { parseLsn, type Lsn } from '../wal/lsn.ts';

export type Row = Readonly<Record<string, unknown>>;

/** Returns the row; throws `OperationalError` if the query has returned none. */
export function requireRow(row: Row | undefined): Row {
  if (row === undefined) throw new OperationalError('the server returned no row');
  return row;
}

export function throwInvalidColumn(column: string, value: unknown): never {
  throw new OperationalError(`the server returned ${JSON.stringify(value ?? null).slice(0, 100)} for ${column}`);
}

export function readBoolean(row: Row, column: string): boolean {
  const value = getOwn(row, column);
  return typeof value === 'boolean' ? value : throwInvalidColumn(column, value);
}

/** Returns the text in a column. Throws if the value is not a text, or does not match `form`. */
export function readText(row: Row, column: string, form?: RegExp): string {
  const value = getOwn(row, column);
  return typeof value === 'string' && form?.test(value) !== false ? value : throwInvalidColumn(column, value);
}

/** Returns the number in a column. Throws if the value is negative or not a number. */
export function readCount(row: Row, column: string): number {
  const value = getOwn(row, column);
  return typeof value === 'number' && value >= 0 ? value : throwInvalidColumn(column, value);
}

/** Returns the number in a column; undefined for NULL. */
export function readOptionalNumber(row: Row, column: string): number | undefined {
  const value = getOwn(row, column) ?? null;
  if (value === null) return undefined;
  return typeof value === 'number' && Number.isFinite(value) ? value : throwInvalidColumn(column, value);
}

/** Returns the LSN in a column; undefined for NULL. */
export function readOptionalLsn(row: Row, column: string): Lsn | undefined {
  return (getOwn(row, column) ?? null) === null ? undefined : readLsn(row, column);
}

export function readLsn(row: Row, column: string): Lsn {
  const value = getOwn(row, column);
  return (typeof value === 'string' ? parseLsn(value) : undefined) ?? throwInvalidColumn(column, value);
}

/** Returns the elements of a JSON array that the query has cast to text. */
export function readList(row: Row, column: string): readonly unknown[] {
  const value = parseJson(readText(row, column));
  return Array.isArray(value) ? value : throwInvalidColumn(column, value);
}
