// Reads the facts that cfha needs to check whether a feed can be created, from the global database and from all regions.
import { randomInt } from 'node:crypto';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { formatConninfo } from '../../lib/postgres/client/conninfo.ts';
import { createVerifier } from '../../lib/postgres/sql/password-verifier.ts';
import { getRowFilters, getSubscriptionName, listExcludedTables, type FeedFile } from '../file/feed-file.ts';
import type { RegionSpec } from '../file/schema.ts';
import type { GlobalFacts, InitialCopyFacts, RegionFacts } from '../rules/facts.ts';
import type { InspectedRegion } from '../rules/findings/finding.ts';
import { failoverDetectionOptions, type LoginSecrets } from '../rules/steps/init-steps.ts';
import { findTableChanges, hasNumericId, selectReplicatedTables } from '../rules/publication.ts';
import { parseConnectionTarget } from '../rules/region-identity.ts';
import { formatIdCondition } from '../rules/region-ids.ts';
import { findServerPassword, withSession, type Login } from './connections.ts';
import { findOccupiedTables, readGlobalFacts, readSubscriptionConninfo, tryLogin } from './global-facts.ts';
import { readRegionFacts } from './region-facts.ts';
import { addRequireAuth } from '../../lib/postgres/client/libpq/libpq-guard.ts';

export type FeedFacts = {
  readonly global: GlobalFacts;
  /** The regions of the feed file that could be read. */
  readonly candidates: readonly InspectedRegion[];
  /** Why a region could not be read, by its number. */
  readonly readErrors: Readonly<Record<number, string>>;
};

export function buildGlobalLogin({ spec, passwords }: FeedFile): Login {
  return { server: spec.global, passwords, label: 'global' };
}

export function buildRegionLogin({ passwords }: FeedFile, region: RegionSpec): Login {
  return { server: region, passwords, label: `region ${region.number}` };
}

/** Returns the subscription's connection string, and the SCRAM verifier of the password with which the subscription logs in. */
export function buildLoginSecrets(file: FeedFile, region: RegionSpec, global: GlobalFacts): LoginSecrets {
  const password = findServerPassword(file.passwords, region, file.spec.login.user) ?? '';
  return { conninfo: buildSubscriptionConninfo(file, region, global), verifier: createVerifier(password) };
}

/** Returns the connection string with which the global server logs in at a region. */
export function buildSubscriptionConninfo(
  { spec, passwords }: FeedFile,
  region: RegionSpec,
  { version }: GlobalFacts,
): string {
  const { user, passfile } = spec.login;
  const password = findServerPassword(passwords, region, user) ?? '';
  const { host, port, database: dbname, ca } = region;
  return formatConninfo({
    host,
    port: String(port),
    dbname,
    user,
    ...(passfile === undefined ? { password } : { passfile }),
    ...(ca === undefined ? {} : { sslmode: 'verify-full', sslrootcert: ca }),
    // libpq has require_auth since PostgreSQL 16. md5 stays allowed, because a role that ManageIQ has created may have an md5 password.
    ...(version >= 160_000 ? addRequireAuth({}, 'md5') : {}),
    ...failoverDetectionOptions,
  });
}

/**
 * Reads the facts of the global database and of all regions. `replaced`: the regions whose rows cfha is allowed to delete in the global
 * database.
 */
export async function readFeedFacts(file: FeedFile, replaced: readonly number[]): Promise<FeedFacts> {
  return withSession(buildGlobalLogin(file), async (session) => {
    const global = await readGlobalFacts(session);
    const lockKey = randomInt(2 ** 47);
    await session.query('select pg_advisory_lock($1::bigint)', [lockKey]);
    const regions = await Promise.all(
      file.spec.regions.map(async (region) => ({ region, read: await readRegion(file, region, lockKey) })),
    );
    const candidates: InspectedRegion[] = [];
    for (const { region, read } of regions)
      if ('facts' in read)
        candidates.push(await inspectFeedRegion({ file, region, session, global, replaced }, read.facts));
    const readErrors = regions.flatMap(({ region, read }) =>
      'failure' in read ? [[region.number, read.failure]] : [],
    );
    return { global, candidates, readErrors: Object.fromEntries(readErrors) as FeedFacts['readErrors'] };
  });
}

/**
 * Reads the facts of one region. `lockKey`: the key of an advisory lock that cfha holds in the global database. If that lock is also held
 * in the region, the region and the global database are the same database. The system identifier cannot show this, because a physical copy
 * of a server has the same identifier.
 */
async function readRegion(
  file: FeedFile,
  region: RegionSpec,
  lockKey: number,
): Promise<{ facts: RegionFacts } | { failure: string }> {
  const options = {
    publication: file.spec.publication,
    login: file.spec.login.user,
    excluded: listExcludedTables(file.spec, region),
    filters: getRowFilters(file.spec, region),
  };
  try {
    return await withSession(buildRegionLogin(file, region), async (session) => {
      const [row] = await session.query('select pg_try_advisory_xact_lock_shared($1::bigint) as free', [lockKey]);
      return row?.['free'] === true
        ? { facts: await readRegionFacts(session, options) }
        : { failure: `region ${region.number} and global in the feed file are the same database` };
    });
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { failure: error.message };
  }
}

type RegionInspectionInputs = {
  readonly file: FeedFile;
  readonly region: RegionSpec;
  /** A session at the global database. */
  readonly session: Session;
  readonly global: GlobalFacts;
  readonly replaced: readonly number[];
};

async function inspectFeedRegion(sources: RegionInspectionInputs, facts: RegionFacts): Promise<InspectedRegion> {
  const { file, region, global, replaced } = sources;
  const { spec, passwords } = file;
  const name = getSubscriptionName(region);
  const tables = selectReplicatedTables(facts, listExcludedTables(spec, region));
  const wanted = buildSubscriptionConninfo(file, region, global);
  const present = (await readSubscriptionConninfo(sources.session, name)) ?? wanted;
  const isNew = !global.subscriptions.some((one) => one.name === name);
  return {
    number: region.number,
    name,
    facts,
    tables,
    publication: spec.publication,
    user: region.user,
    login: spec.login.user,
    hasPassword:
      spec.login.passfile !== undefined || findServerPassword(passwords, region, spec.login.user) !== undefined,
    filters: getRowFilters(spec, region),
    excludedByName: [...spec.exclude_tables, ...region.exclude_tables],
    links: { wanted: parseConnectionTarget(wanted), present: parseConnectionTarget(present) },
    mayReplace: replaced.includes(region.number),
    changes: findTableChanges(facts, listExcludedTables(spec, region)),
    merge: isNew
      ? await readInitialCopyFacts(sources, facts, tables)
      : { occupied: [], unclear: [], loginFailure: undefined },
  };
}

/**
 * Returns the global tables whose existing rows could conflict with an initial copy of the region. `occupied`: tables with IDs of this
 * region. `unclear`: tables with rows but no numeric column `id`.
 */
async function readOccupiedTables(
  session: Session,
  global: GlobalFacts,
  { number, tables }: Pick<InspectedRegion, 'number' | 'tables'>,
) {
  const present = new Set(global.tables.map(({ name }) => name));
  const common = tables.filter(({ name }) => present.has(name));
  const names = (withId: boolean) => common.filter((table) => hasNumericId(table) === withId).map(({ name }) => name);
  return {
    occupied: await findOccupiedTables(session, names(true), formatIdCondition(number)),
    unclear: await findOccupiedTables(session, names(false)),
  };
}

/**
 * Returns a copy of `region` that describes only the tables that its publication lacks. The field `merge` lists which of these tables
 * already have rows in the global database that could conflict with their initial copy. The region must already have a feed.
 */
export async function readTableAdditions(
  file: FeedFile,
  { global }: FeedFacts,
  region: InspectedRegion,
): Promise<InspectedRegion> {
  const addition = { ...region, tables: region.changes.added };
  return withSession(buildGlobalLogin(file), async (session) => ({
    ...addition,
    merge: { loginFailure: undefined, ...(await readOccupiedTables(session, global, addition)) },
  }));
}

async function readInitialCopyFacts(
  { file, region, session, global }: RegionInspectionInputs,
  { login }: RegionFacts,
  tables: InspectedRegion['tables'],
): Promise<InitialCopyFacts> {
  const conninfo = buildSubscriptionConninfo(file, region, global);
  const mayTry = global.isSuperuser && login?.canLogin === true && login.canReplicate;
  return {
    ...(await readOccupiedTables(session, global, { number: region.number, tables })),
    loginFailure: mayTry ? await tryLogin(session, { conninfo, publication: file.spec.publication }) : undefined,
  };
}
