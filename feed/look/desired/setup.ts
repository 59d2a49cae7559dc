// Reads the setup of a region's feed. Nothing is written, so the status can use it.
import * as z from 'zod';
import { parseConninfo, parseConninfoOrEmpty } from '../../../lib/postgres/client/conninfo.ts';
import { isInvalidExpression } from '../../../lib/postgres/client/failure.ts';
import { isConnectionUri } from '../../../lib/postgres/client/libpq/connection-uri.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import { getRowFilters, listExcludedTables, type FeedFile } from '../../file/feed-file.ts';
import type { RegionSpec } from '../../file/schema.ts';
import { findMissingOptions } from '../../rules/desired/connection.ts';
import { selectWanted } from '../../rules/desired/selection.ts';
import type { FeedSetup, Publication, Selection } from '../../rules/desired/setup.ts';
import { formatFilter, formatTableName } from '../../rules/publication.ts';
import { parseFactsRow } from '../table-facts.ts';
import { readCatalogFacts } from './catalog.ts';

/**
 * `conninfo`: the connection strings of the feed file and of the subscription; they are equal if there is no
 * subscription.
 */
export type SetupSources = Readonly<{
  file: FeedFile;
  region: RegionSpec;
  subscription: FeedSetup['subscription'];
  conninfo: Readonly<{ wanted: string; present: string }>;
}>;

export async function readFeedSetup(session: Session, sources: SetupSources): Promise<FeedSetup> {
  const { file, region, subscription, conninfo } = sources;
  const { spec } = file;
  const present = parseConninfoOrEmpty(conninfo.present);
  const reader = present['user'] ?? spec.login.user;
  const state = { ...(await readCatalogFacts(session, reader)), subscription };
  const excluded = listExcludedTables(spec, region);
  const filters = getRowFilters(spec, region);
  const { wanted, outerPartitions } = selectWanted({ publication: spec.publication, excluded, filters }, state);
  const publications: Publication[] = [];
  for (const one of state.publications) publications.push(await respellFilters(session, one, wanted));
  // Options cannot be appended to a URI.
  const missingOptions = isConnectionUri(conninfo.present)
    ? {}
    : findMissingOptions(present, parseConninfo(conninfo.wanted));
  return { ...state, wanted, outerPartitions, publications, reader, missingOptions };
}

/**
 * Gives each row filter that equals the wanted one the spelling of the feed file. PostgreSQL does not keep a filter's
 * text.
 */
async function respellFilters(session: Session, publication: Publication, wanted: Selection): Promise<Publication> {
  const tables = new Map(publication.tables);
  for (const [name, part] of publication.tables) {
    const filter = wanted.tables.get(name)?.filter;
    if (filter === undefined || part.filter === undefined) continue;
    if (await areSameFilters(session, name, [filter, part.filter])) tables.set(name, { ...part, filter });
  }
  return { ...publication, tables };
}

const planSchema = z.tuple([z.object({ Plan: z.object({ Output: z.array(z.string()) }) })]);

/**
 * EXPLAIN prints both conditions in one spelling, and reads no row. A filter that the server rejects differs from any
 * published one.
 */
async function areSameFilters(session: Session, table: string, filters: readonly string[]): Promise<boolean> {
  const query = `select ${filters.map(formatFilter).join(', ')} from only ${formatTableName(table)}`;
  try {
    const [row] = await session.query(`explain (verbose, format json) ${query}`);
    return new Set(parseFactsRow([{ facts: row?.['QUERY PLAN'] }], planSchema)[0].Plan.Output).size === 1;
  } catch (error) {
    if (isInvalidExpression(error)) return false;
    throw error;
  }
}
