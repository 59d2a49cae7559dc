// Reads the facts that cfha needs to check whether a feed can be created, from the global database and from all
// regions.
import { randomInt } from 'node:crypto';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { formatConninfo } from '../../lib/postgres/client/conninfo.ts';
import { createVerifier } from '../../lib/postgres/sql/password-verifier.ts';
import { findVersionRefusal } from '../../lib/postgres/versions.ts';
import { getRowFilters, getSubscriptionName, type FeedFile } from '../file/feed-file.ts';
import type { RegionSpec } from '../file/schema.ts';
import { failoverDetectionOptions } from '../rules/desired/connection.ts';
import { selectSslMode } from '../rules/desired/tls.ts';
import { findPublication, isSubscribed, namePresentPublication } from '../rules/desired/setup.ts';
import { findSubscription, type GlobalFacts, type InitialCopyFacts } from '../rules/facts.ts';
import type { InspectedRegion } from '../rules/findings/finding.ts';
import type { LoginSecrets } from '../rules/steps/init-steps.ts';
import { parseConnectionTarget } from '../rules/region-identity.ts';
import { findOwnRows } from '../rules/rows/ownership.ts';
import { findServerPassword, withSession, type Login } from './connections.ts';
import { readFeedSetup, type SetupSources } from './desired/setup.ts';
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

/**
 * Returns the subscription's connection string, and the SCRAM verifier of the password with which the subscription logs
 * in.
 */
export function buildLoginSecrets(file: FeedFile, region: RegionSpec, global: GlobalFacts): LoginSecrets {
  const password = findServerPassword(file.passwords, region, file.spec.login.user) ?? '';
  return { conninfo: buildSubscriptionConninfo(file, region, global), verifier: createVerifier(password) };
}

/** Returns the connection string with which the global server logs in at a region. */
export function buildSubscriptionConninfo(
  { spec, passwords }: FeedFile,
  region: RegionSpec,
  { version }: Pick<GlobalFacts, 'version'>,
): string {
  const { user, passfile } = spec.login;
  const password = findServerPassword(passwords, region, user) ?? '';
  const { host, port, database: dbname, ca, password_auth: method = 'scram-sha-256' } = region;
  const sslmode = selectSslMode(region);
  return formatConninfo({
    host,
    port: String(port),
    dbname,
    user,
    ...(passfile === undefined ? { password } : { passfile }),
    ...(sslmode === 'prefer' ? {} : { sslmode }),
    ...(ca === undefined ? {} : { sslrootcert: ca }),
    // libpq has require_auth since PostgreSQL 16.
    ...(version >= 160_000 ? addRequireAuth({}, method) : {}),
    ...failoverDetectionOptions,
  });
}

/** Returns the connection strings of the feed file and of the region's subscription. Both may contain a password. */
export async function readConninfos(
  session: Session,
  { file, region }: Pick<SetupSources, 'file' | 'region'>,
  global: Pick<GlobalFacts, 'version'>,
): Promise<SetupSources['conninfo']> {
  const wanted = buildSubscriptionConninfo(file, region, global);
  return { wanted, present: (await readSubscriptionConninfo(session, getSubscriptionName(region))) ?? wanted };
}

/**
 * Reads the facts of the global database and of all regions. `replaced`: the regions whose rows cfha is allowed to
 * delete in the global database.
 */
export async function readFeedFacts(file: FeedFile, replaced: readonly number[]): Promise<FeedFacts> {
  return withSession(buildGlobalLogin(file), async (session) => {
    const global = await readGlobalFacts(session);
    const lockKey = randomInt(2 ** 47);
    await session.query('select pg_advisory_lock($1::bigint)', [lockKey]);
    const sources: SetupSources[] = [];
    for (const region of file.spec.regions) {
      const conninfo = await readConninfos(session, { file, region }, global);
      sources.push({ file, region, conninfo, subscription: findSubscription(global, getSubscriptionName(region)) });
    }
    const regions = await Promise.all(sources.map(async (one) => ({ ...one, read: await readRegion(one, lockKey) })));
    const candidates = regions.flatMap(({ read, ...one }) =>
      'facts' in read ? [describeRegion(one, read, replaced)] : [],
    );
    const readErrors = regions.flatMap(({ region, read }) =>
      'failure' in read ? [[region.number, read.failure]] : [],
    );
    return { global, candidates, readErrors: Object.fromEntries(readErrors) as FeedFacts['readErrors'] };
  });
}

type RegionReading = Pick<InspectedRegion, 'facts' | 'setup'>;

/**
 * Reads the facts of one region. `lockKey`: the key of an advisory lock that cfha holds in the global database. If that
 * lock is also held in the region, the region and the global database are the same database. The system identifier
 * cannot show this, because a physical copy of a server has the same identifier.
 */
async function readRegion(sources: SetupSources, lockKey: number): Promise<RegionReading | { failure: string }> {
  const { file, region } = sources;
  try {
    return await withSession(buildRegionLogin(file, region), async (session) => {
      const [row] = await session.query('select pg_try_advisory_xact_lock_shared($1::bigint) as free', [lockKey]);
      if (row?.['free'] !== true)
        return { failure: `region ${region.number} and global in the feed file are the same database` };
      const setup = await readFeedSetup(session, sources);
      return { setup, facts: await readRegionFacts(session, setup, file.spec.login.user) };
    });
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { failure: error.message };
  }
}

function describeRegion(
  { file, region, conninfo }: SetupSources,
  { facts, setup }: RegionReading,
  replaced: readonly number[],
): InspectedRegion {
  const { spec, passwords } = file;
  const { wanted, present } = conninfo;
  const replicated = (findPublication(setup) ?? setup.wanted).tables;
  return {
    number: region.number,
    name: getSubscriptionName(region),
    facts,
    setup,
    tables: facts.tables.filter(({ name }) => replicated.has(name)),
    publication: namePresentPublication(setup),
    user: region.user,
    login: spec.login.user,
    hasPassword:
      spec.login.passfile !== undefined || findServerPassword(passwords, region, spec.login.user) !== undefined,
    filters: getRowFilters(spec, region),
    claims: file.claims,
    excludedByName: [...spec.exclude_tables, ...region.exclude_tables],
    links: { wanted: parseConnectionTarget(wanted), present: parseConnectionTarget(present) },
    mayReplace: replaced.includes(region.number),
    merge: { occupied: [], unclear: [], loginFailure: undefined },
  };
}

/**
 * Returns `region` with the wanted tables in place of the published ones, and with the obstacles to their initial copy
 * in `merge`.
 */
export function readTableChange(
  file: FeedFile,
  global: GlobalFacts,
  region: InspectedRegion,
): Promise<InspectedRegion> {
  const { facts, setup } = region;
  const tables = facts.tables.filter(({ name }) => setup.wanted.tables.has(name));
  return withSession(buildGlobalLogin(file), async (session) => {
    const loginFailure = global.isSuperuser ? await tryWantedLogin(session, region, { file, global }) : undefined;
    const merge = { ...(await readOccupiedTables(session, region, global)), loginFailure };
    return { ...region, tables, publication: setup.wanted.name, merge };
  });
}

async function readOccupiedTables(
  session: Session,
  region: InspectedRegion,
  global: GlobalFacts,
): Promise<Omit<InitialCopyFacts, 'loginFailure'>> {
  const copied = global.tables
    .filter(({ name }) => region.setup.wanted.tables.has(name) && !isSubscribed(region.setup, name))
    .map((table) => ({ table, condition: findOwnRows(region, table, global) }));
  const claimed = copied.filter(({ condition }) => condition !== undefined);
  const unclaimed = copied.filter(({ condition }) => condition === undefined);
  return {
    occupied: await findOccupiedTables(session, claimed),
    unclear: await findOccupiedTables(session, unclaimed),
  };
}

/**
 * Tests the connection that the subscription is about to get. Returns the error; undefined if the login succeeds or
 * needs no test.
 */
async function tryWantedLogin(
  session: Session,
  { number, facts: { login }, setup }: InspectedRegion,
  { file, global }: Readonly<{ file: FeedFile; global: GlobalFacts }>,
): Promise<string | undefined> {
  const region = file.spec.regions.find((one) => one.number === number);
  const options = formatConninfo(setup.missingOptions);
  const mayTry = setup.subscription === undefined ? login?.canLogin === true && login.canReplicate : options !== '';
  if (region === undefined || !mayTry) return undefined;
  const { present } = await readConninfos(session, { file, region }, global);
  return tryLogin(session, { conninfo: `${present} ${options}`, publication: setup.wanted.name });
}

async function askServer(login: Login): Promise<string | undefined> {
  const [row] = await withSession(login, (session) => session.query('show server_version_num'));
  const refusal = findVersionRefusal(Math.floor(Number(row?.['server_version_num']) / 10_000));
  return refusal && `${login.label}: ${refusal}`;
}

/**
 * Applies the rule for later versions of PostgreSQL to the servers of a feed file. A server that does not answer is
 * left to the command, which may not need it, and otherwise reports the error.
 */
export async function findUnknownServer(file: FeedFile): Promise<string | undefined> {
  const logins = [buildGlobalLogin(file), ...file.spec.regions.map((region) => buildRegionLogin(file, region))];
  const answers = await Promise.allSettled(logins.map(askServer));
  return answers.map((one) => (one.status === 'fulfilled' ? one.value : undefined)).find(Boolean);
}
