// Reads answers that may be larger than cfha's memory.
import * as z from 'zod';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { Row, Session } from '../../../lib/postgres/client/session.ts';

/** Throws `OperationalError` if a row does not match `schema`. */
export function parseRows<T>(rows: readonly Row[], schema: z.ZodType<T>): readonly T[] {
  const result = z.array(schema).safeParse(rows);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  throw new OperationalError(`the server’s answer is invalid: ${issue?.path.join('.')}: ${issue?.message}`);
}

type CursorQuery<T> = Readonly<{ sql: string; values: readonly unknown[]; schema: z.ZodType<T>; rowsPerFetch: number }>;

/**
 * Yields the rows of a query. The server stores the result, so no snapshot stays open, and the session is free for
 * other statements. A session has one cursor at a time: the next one closes a cursor that was not read to its end.
 */
export async function* streamRows<T>(session: Session, query: CursorQuery<T>): AsyncGenerator<T, undefined> {
  await session.query('close all');
  await session.query(`declare cfha_rows no scroll cursor with hold for ${query.sql}`, query.values);
  for (;;) {
    const rows = await session.query(`fetch ${query.rowsPerFetch} from cfha_rows`);
    yield* parseRows(rows, query.schema);
    if (rows.length < query.rowsPerFetch) break;
  }
  await session.query('close cfha_rows');
}
