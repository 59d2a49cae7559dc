// Quotes names and texts in SQL statements that accept no parameters, such as CREATE PUBLICATION.
// https://www.postgresql.org/docs/current/sql-syntax-lexical.html

/** Returns the name of a table, a role or another object in double quotes. */
export function quoteIdentifier(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/**
 * Returns a text as an SQL literal. `standard_conforming_strings` must be on, as it is in every session of this
 * project.
 */
export function quoteLiteral(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}
