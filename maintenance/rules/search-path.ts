// Explains the failure of an index function that relies on a search_path. Tasks run with an empty path, so that they
// call no object that another role has put in the way.
import { readSqlState } from '../../lib/postgres/client/failure.ts';

/** undefined_function, undefined_table and undefined_object. */
const unknownNameSqlStates: readonly unknown[] = ['42883', '42P01', '42704'];

/** Returns the remedy if a function has failed to find a name; undefined for any other error. */
export function findSearchPathRemedy(error: unknown): string | undefined {
  if (!unknownNameSqlStates.includes(readSqlState(error))) return undefined;
  const context = error instanceof Error && 'where' in error ? String(error.where) : '';
  const [name] = /(?<=function )(".+?"(?= |$)|.+?\))/m.exec(context) ?? [];
  return (
    name &&
    `Maintenance runs with an empty search_path, so name the schemas that the function needs: ALTER FUNCTION ${name} SET search_path = public, pg_temp`
  );
}
