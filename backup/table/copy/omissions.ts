// Lists what belonged to a table, and is never restored with it: whatever would tie the copy to the live data, or act on them.
import { readText } from '../../../lib/postgres/client/row.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';

const omissionsSql = `select format('foreign key %I of %s: %s', conname, conrelid::regclass, pg_get_constraintdef(k.oid)) as what
 from tree join pg_constraint k on rel in (conrelid, confrelid) where contype = 'f' and (conparentid = 0 or level = 0 and rel = conrelid)
union select format('trigger %I: %s', tgname, pg_get_triggerdef(t.oid))
 from tree join pg_trigger t on tgrelid = rel where tgparentid = 0 and not tgisinternal
union select regexp_replace(pg_describe_object(classid, objid, 0), '^rule _RETURN on ', '')
 from tree join pg_class c on c.oid = rel join pg_depend
  on (refclassid, refobjid) in (('pg_class'::regclass, c.oid), ('pg_type'::regclass, reltype))
 where classid <> all ('{pg_class, pg_type, pg_attrdef, pg_constraint, pg_trigger}'::regclass[])
  and (classid, objid) not in (select p.tableoid, p.oid from pg_policy p join tree on polrelid = rel)
union select concat_ws(' ', 'the link to the parent table', inhparent::regclass, pg_get_expr(relpartbound, rel))
 from tree join pg_inherits on inhrelid = rel join pg_class c on c.oid = rel where level = 0
union select format('the link to the type %s', reloftype::regtype) from tree join pg_class c on c.oid = rel where reloftype <> 0
union select format('the child table %s, and its rows', inhrelid::regclass)
 from tree join pg_inherits on inhparent = rel where inhrelid not in (select rel from tree)
union select format('the rows of the unlogged partition %s', rel)
 from tree join pg_class c on c.oid = rel where relpersistence = 'u' and relkind = 'r'
union select format('the invalid index %s', indexrelid::regclass) from tree join pg_index on indrelid = rel where not indisvalid
union select format('the security labels of %s', rel) from tree join pg_seclabel on objoid = rel and classoid = 'pg_class'::regclass
order by 1`;

export async function listOmissions(source: Session): Promise<readonly string[]> {
  return (await source.query(omissionsSql)).map((row) => readText(row, 'what'));
}
