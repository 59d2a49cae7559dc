// Formats the SQL that starts the sequences of new tables in the ID range of their database, as ManageIQ's migrations
// do.
import { idsPerRegion } from '../region-ids.ts';

/** Selects the sequences that fill a column `id` in the schema `public`, each with its `owner`: the table. */
export const idSequencesSql = `select s.seqrelid::regclass as name, s.seqmax as most, a.attrelid as owner from pg_sequence s
 join pg_depend d on d.classid = 'pg_class'::regclass and d.objid = s.seqrelid and d.refclassid = d.classid and d.deptype in ('a', 'i')
 join pg_attribute a on (a.attrelid, a.attnum) = (d.refobjid, d.refobjsubid) join pg_class t on t.oid = a.attrelid
 where a.attname = 'id' and t.relnamespace = 'public'::regnamespace and has_table_privilege(s.seqrelid, 'SELECT')`;

/** Notes the present sequences until the transaction ends. */
export const noteSequencesSql =
  "select from set_config('cfha.sequences', array(select seqrelid from pg_sequence)::text, true)";

/**
 * Restarts each sequence that is new since `noteSequencesSql`, and still unused at 1. The feed file has no number for
 * the global database, so without `region` the range is that of most older sequences.
 */
export function formatSequencePlacementSql(region: number | undefined): string {
  return `do $$ declare
 older oid[] := current_setting('cfha.sequences'); regions bigint[]; first_id bigint; one record; state record;
begin
 for one in select * from (${idSequencesSql}) ids order by name = any (older) desc loop
  execute format('select last_value, is_called from %s', one.name) into state;
  if one.name = any (older) then
   regions := regions || state.last_value / ${idsPerRegion};
  elsif state.last_value = 1 and not state.is_called then
   first_id := ${region ?? '(select mode() within group (order by n) from unnest(regions) n)'} * ${idsPerRegion} + 1;
   if first_id between 2 and one.most then execute format('alter sequence %s start %s restart', one.name, first_id); end if;
  end if;
 end loop;
end $$`;
}
