// Reads the progress of a region's initial copy.
import * as z from 'zod';
import type { Session } from '../../lib/postgres/client/session.ts';
import { recordOf } from '../../lib/record-schema.ts';
import type { CopyFacts } from '../rules/copy-progress.ts';
import { parseFactsRow, tableNameSql } from './table-facts.ts';

export const nameCopyErrorColumn = (version: number): string =>
  version < 190000 ? 'sync_error_count' : 'sync_table_error_count';

// pg_stat_progress_copy exists since PostgreSQL 14. pg_stat_subscription_stats, which counts the errors of a copy,
// exists since PostgreSQL 15.
const copyFactsSql = (version: number): string => `select json_build_object(
 'states', (select coalesce(json_object_agg(${tableNameSql}, r.srsubstate), '{}') from pg_subscription_rel r
  join pg_class c on c.oid = r.srrelid join pg_subscription s on s.oid = r.srsubid where s.subname = $1),
 'copiedBytes', ${
   version < 140000
     ? "'{}'::json"
     : `(select coalesce(json_object_agg(c.relname, p.bytes_processed), '{}')
  from pg_stat_progress_copy p join pg_class c on c.oid = p.relid where p.datname = current_database())`
 },
 'errors', ${version < 150000 ? '0' : `(select coalesce(sum(${nameCopyErrorColumn(version)}), 0) from pg_stat_subscription_stats where subname = $1 and subid in (select srsubid from pg_subscription_rel))`}
)::text as facts`;

const copyFactsSchema = z.object({
  states: recordOf(z.enum(['i', 'd', 'f', 's', 'r'])),
  copiedBytes: recordOf(z.number()),
  errors: z.number(),
});

export async function readCopyFacts(session: Session, subscription: string, version: number): Promise<CopyFacts> {
  return parseFactsRow(await session.query(copyFactsSql(version), [subscription]), copyFactsSchema);
}
