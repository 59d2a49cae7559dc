// Reads the facts that a feed needs from the primary of a region.
import * as z from 'zod';
import { describeSessionFailure } from '../../lib/postgres/client/failure.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { quoteIdentifier, quoteLiteral } from '../../lib/postgres/sql/quoting.ts';
import { recordOf } from '../../lib/record-schema.ts';
import { findPublication, type FeedSetup, type Selection } from '../rules/desired/setup.ts';
import type { IdRange, RegionFacts, Table } from '../rules/facts.ts';
import { formatPublicationSql, hasNumericId, formatTableWithoutChildren } from '../rules/publication.ts';
import { optional, parseFactsRow, tableFactsSchema, tablesSql } from './table-facts.ts';
import {
  isSlotOnStandbysSql,
  otherSlotDatabaseSql,
  systemAndTimelineShape,
  systemAndTimelineSql,
} from './continuity-facts.ts';
import { creationComment } from '../../meta/feed/marks.ts';
import { idSequencesSql } from '../rules/rows/sequences.ts';

// $1: the role with which the global server logs in, $2: the SQL comment on objects that cfha has created.
// `createLogin` (cfha can create the role $1) is true only for a superuser, for two reasons. Before PostgreSQL 16, only
// a superuser can create a role with REPLICATION. And only a superuser can turn off the statement logging that would
// log the role's password verifier.
const regionFactsSql = `select json_build_object(${systemAndTimelineSql},
 'version', current_setting('server_version_num')::int, 'inRecovery', pg_is_in_recovery(), 'walLevel', current_setting('wal_level'),
 'walLimitBytes', (select nullif(setting::bigint, -1) * 1048576 from pg_settings where name = 'max_slot_wal_keep_size'),
 'freeSlots', current_setting('max_replication_slots')::int - (select count(*) from pg_get_replication_slots()),
 'freeSenders', current_setting('max_wal_senders')::int - (select count(*) from pg_stat_get_wal_senders()),
 'may', (select json_build_object('publish', has_database_privilege(current_database(), 'CREATE'), 'createLogin', rolsuper) from pg_roles where rolname = current_user),
 'login', (select json_build_object('canLogin', rolcanlogin, 'canReplicate', rolreplication or rolsuper,
  'isCreatedByCfha', coalesce(shobj_description(oid, 'pg_authid') = $2, false)) from pg_roles where rolname = $1),
 'tables', ${tablesSql},
 'slots', (select coalesce(json_agg(json_build_object('name', slot_name, 'isActive', active, 'walStatus', coalesce(wal_status, 'lost'), 'isCopiedToStandbys', ${isSlotOnStandbysSql},
   'otherDatabase', ${otherSlotDatabaseSql})), '[]')
  from pg_get_replication_slots() s where slot_type = 'logical')
)::text as facts`;

const regionFactsSchema = z.object({
  ...systemAndTimelineShape,
  version: z.number(),
  inRecovery: z.boolean(),
  walLevel: z.string(),
  walLimitBytes: optional(z.number()),
  freeSlots: z.number(),
  freeSenders: z.number(),
  may: z.object({ publish: z.boolean(), createLogin: z.boolean() }),
  login: optional(z.object({ canLogin: z.boolean(), canReplicate: z.boolean(), isCreatedByCfha: z.boolean() })),
  tables: z.array(tableFactsSchema),
  slots: z.array(
    z.object({
      name: z.string(),
      isActive: z.boolean(),
      walStatus: z.string(),
      isCopiedToStandbys: z.boolean(),
      otherDatabase: optional(z.string()),
    }),
  ),
});

/** `login`: the feed file's role for the global server. */
export async function readRegionFacts(session: Session, setup: FeedSetup, login: string): Promise<RegionFacts> {
  const facts = parseFactsRow(await session.query(regionFactsSql, [login, creationComment]), regionFactsSchema);
  const published = new Map(findPublication(setup)?.tables);
  const wanted = setup.wanted.tables;
  const covered = facts.tables.filter(({ name, isOwned }) => published.has(name) || (wanted.has(name) && isOwned));
  const hasNewFilter = ({ name, isOwned }: Table): boolean =>
    isOwned && ![undefined, published.get(name)?.filter].includes(wanted.get(name)?.filter);
  return {
    ...facts,
    ids: await readIdRanges(session, covered.filter(hasNumericId)),
    sequences: await readSequences(session),
    rejection: facts.may.publish ? await tryRowFilters(session, covered.filter(hasNewFilter), wanted) : undefined,
  };
}

const idSchema = z
  .string()
  .regex(/^-?\d+$/)
  .transform(BigInt)
  .nullable();
const idRangesSchema = recordOf(z.tuple([idSchema, idSchema]));

/** Reads the lowest and the highest ID of each table. The index of the primary key makes this query fast. */
async function readIdRanges(session: Session, tables: readonly Table[]): Promise<Readonly<Record<string, IdRange>>> {
  if (tables.length === 0) return {};
  const rows = tables.map(
    (table) =>
      `select ${quoteLiteral(table.name)} as name, min(id)::text as least, max(id)::text as greatest from ${formatTableWithoutChildren(table)}`,
  );
  const sql = `select json_object_agg(name, json_build_array(least, greatest))::text as facts from (${rows.join(' union all ')}) ids`;
  const ranges = parseFactsRow(await session.query(sql), idRangesSchema);
  return Object.fromEntries(
    Object.entries(ranges).map(([name, [least, greatest]]) => [
      name,
      least === null || greatest === null ? undefined : [least, greatest],
    ]),
  );
}

async function readSequences(session: Session): Promise<RegionFacts['sequences']> {
  const [row] =
    await session.query(`select string_agg(format('select %L as name, last_value::text from %s', relname, name), ' union all ') as query
 from (${idSequencesSql}) ids join pg_class on oid = owner`);
  if (typeof row?.['query'] !== 'string') return {};
  const sql = `select json_object_agg(name, last_value)::text as facts from (${row['query']}) sequences`;
  return parseFactsRow(await session.query(sql), recordOf(idSchema.unwrap()));
}

/**
 * Tests the row filters: creates the publication and rolls it back. Returns PostgreSQL's error; undefined if the
 * filters are valid. A filter on a column outside the replica identity would make the application’s UPDATE and DELETE
 * statements fail. EXPLAIN of an UPDATE detects such a filter. A real UPDATE, even of no rows, would run the table
 * owner’s triggers with the privileges of cfha’s role.
 */
async function tryRowFilters(
  session: Session,
  filtered: readonly Table[],
  wanted: Selection['tables'],
): Promise<string | undefined> {
  if (filtered.length === 0) return undefined;
  const tables = new Map(filtered.map(({ name }) => [name, wanted.get(name) ?? {}]));
  try {
    await session.query(
      `begin; set local lock_timeout = '3s'; ${formatPublicationSql({ name: 'cfha_feed_trial', tables })}`,
    );
    for (const { name, columns } of filtered) {
      const column = quoteIdentifier(Object.keys(columns)[0] ?? '');
      await session.query(`explain update public.${quoteIdentifier(name)} set ${column} = ${column} where false`);
    }
    return undefined;
  } catch (error) {
    return describeSessionFailure(error).message;
  } finally {
    await session.query('rollback');
  }
}
