// Checks whether a feed can be created, before anything is changed. All findings are reported together.
import { quoteIdentifier } from '../../lib/postgres/sql/quoting.ts';
import { supportedVersions } from '../../lib/postgres/versions.ts';
import { describeForeignSlot } from './continuity.ts';
import { findPublication } from './desired/setup.ts';
import { findSubscription, type GlobalFacts, type RegionFacts, type Subscription } from './facts.ts';
import {
  findSetupErrors,
  findSetupWarnings,
  findStrayEntries,
  findMigrationObstacles,
  findOwnerProblem,
} from './findings/setup.ts';
import { publishWithoutTruncateOption } from './publication.ts';
import {
  type Finding,
  type InspectedRegion,
  type FeedProblem,
  unless,
  formatNames,
  createFindingConverter,
} from './findings/finding.ts';
import { collectTableProblems, findUnknownTables } from './findings/tables.ts';

/** Each subscription keeps a worker and an origin. Without one more of each, the copy of a table never starts. */
function findWorkerShortage({ maxWorkers, maxOrigins }: GlobalFacts, regions: number): readonly FeedProblem[] {
  const needed = regions + 1;
  return unless(
    maxWorkers >= needed && maxOrigins >= needed,
    'SETTING_TOO_LOW',
    `${regions} regions need ${needed} workers and replication origins; the server has ${maxWorkers} and ${maxOrigins}`,
    `set max_logical_replication_workers and max_replication_slots to at least ${needed + 2}, max_worker_processes to more, and restart the server`,
  );
}

export function findGlobalProblems(facts: GlobalFacts, regions: number): readonly Finding[] {
  const at = (level: Finding['level']) => createFindingConverter(level, 'global');
  const workers = findWorkerShortage(facts, regions);
  const needsCopy = facts.subscriptions.length < regions;
  const errors = [
    ...unless(
      !facts.inRecovery,
      'NOT_PRIMARY',
      'the server is a standby',
      'correct global.host: the address must lead to the primary',
    ),
    ...findVersionProblem(facts.version),
    ...unless(
      facts.isSuperuser,
      'FEED_RIGHTS',
      'the role is not a superuser, and only a superuser can subscribe with a password file',
      'correct global.user; on the server itself, use the socket directory as global.host and postgres as global.user',
    ),
    ...(needsCopy ? workers : []),
  ];
  const warnings = [
    ...findOwnerProblem(facts.manageIq),
    ...(needsCopy ? [] : workers),
    ...unless(
      facts.standbys !== 'asynchronous',
      'FEED_STANDBYS',
      'the standbys are asynchronous: a failover of the global database can lose rows that the regions do not send again',
      'replicate synchronously (rep_mode=sync), or compare all rows after each failover: cfha feed repair',
    ),
  ];
  return [...errors.map(at('error')), ...warnings.map(at('warning'))];
}

export function findRegionProblems(region: InspectedRegion, global: GlobalFacts): readonly Finding[] {
  const existing = findSubscription(global, region.name);
  const tables = collectTableProblems(region, global);
  // The obstacles are harmless while ManageIQ's replication code is off in the global database.
  const obstacles = findMigrationObstacles(region, global);
  const [blocking, latent] = global.manageIq?.isSuperuser === true ? [obstacles, []] : [[], obstacles];
  const errors = [
    ...findServerProblems(region.facts),
    ...(existing === undefined
      ? findObstaclesToCreation(region)
      : [...findSlotProblems(region, existing), ...findPausedProblem(region, existing)]),
    ...findSetupErrors(region),
    ...findInitialCopyProblems(region),
    ...blocking,
    ...tables.errors,
  ];
  return [
    ...errors.map(createFindingConverter('error', `region ${region.number}`)),
    ...[
      ...findRegionWarnings(region, global),
      ...findSetupWarnings(region),
      ...findStrayEntries(region),
      ...findOwnerProblem(region.setup.manageIq),
      ...latent,
      ...findConnectionRisks(region),
      ...findUnknownTables(region),
      ...tables.warnings,
    ].map(createFindingConverter('warning', `region ${region.number}`)),
  ];
}

/** Returns the problems of tables that are added to an existing feed. */
export function findAddedTableProblems(region: InspectedRegion, global: GlobalFacts): readonly Finding[] {
  const { errors, warnings } =
    region.tables.length === 0 ? { errors: [], warnings: [] } : collectTableProblems(region, global);
  return [
    ...[...findSetupErrors(region), ...findInitialCopyProblems(region), ...errors].map(
      createFindingConverter('error', `region ${region.number}`),
    ),
    ...warnings.map(createFindingConverter('warning', `region ${region.number}`)),
  ];
}

function findVersionProblem(serverVersionNum: number): readonly FeedProblem[] {
  const { from } = supportedVersions;
  return unless(
    serverVersionNum >= from * 10_000,
    'VERSION_UNSUPPORTED',
    `PostgreSQL is older than ${from}`,
    'upgrade PostgreSQL',
  );
}

function findServerProblems(facts: RegionFacts): readonly FeedProblem[] {
  return [
    ...unless(!facts.inRecovery, 'NOT_PRIMARY', 'the server is a standby', 'use the virtual IP of the region as host'),
    ...findVersionProblem(facts.version),
    ...unless(
      facts.walLevel === 'logical',
      'SETTING_TOO_LOW',
      `wal_level is ${facts.walLevel}`,
      'set wal_level to logical and restart the servers of the region; in a region file: postgres.settings.wal_level',
    ),
  ];
}

/** Returns the problems that prevent creating the subscription and its slot. */
function findObstaclesToCreation(region: InspectedRegion): readonly FeedProblem[] {
  const { facts, name, number } = region;
  return [
    ...unless(
      facts.freeSlots > 1 && facts.freeSenders > 1,
      'SETTING_TOO_LOW',
      `the subscription and its initial copy need two replication slots and two WAL senders; ${facts.freeSlots} and ${facts.freeSenders} are free`,
      'raise max_replication_slots and max_wal_senders, and restart the servers of the region',
    ),
    ...unless(
      !facts.slots.some((slot) => slot.name === name),
      'SLOT_TAKEN',
      `the slot ${name} exists, but the global database has no subscription for it: another database may be using the slot`,
      `choose a name such as region_${number}_b with the region’s key subscription in the feed file, or drop the slot in the region: select pg_drop_replication_slot('${name}')`,
    ),
    ...findLoginProblems(region),
  ];
}

/** Returns the problems that prevent the initial copy of the tables. */
function findInitialCopyProblems({ merge, mayReplace, number, setup }: InspectedRegion): readonly FeedProblem[] {
  return [
    ...unless(
      merge.loginFailure === undefined,
      'FEED_LOGIN',
      `the global server cannot log in as ${setup.reader}: ${merge.loginFailure}`,
      'allow the role in pg_hba.conf of the region’s servers, for the addresses of the global servers; check the password, and the file of the key ca on the global servers',
    ),
    ...unless(
      merge.occupied.length === 0 || mayReplace,
      'OCCUPIED',
      `the global database already has rows of the region in ${formatNames(merge.occupied)}`,
      `add --replace-region ${number} to delete these rows from the global database and copy them again`,
    ),
    ...unless(
      merge.unclear.length === 0,
      'OCCUPIED',
      `the global database has rows in ${formatNames(merge.unclear)}; without a numeric column id, the region of these rows is unknown`,
      'set region_rows for these tables in each region of the feed file, exclude them, or delete their rows in the global database',
    ),
  ];
}

function findLoginProblems({ facts, login, hasPassword }: InspectedRegion): readonly FeedProblem[] {
  const byHand = `as a superuser: create role "${login}" login replication password '…'; in a region file: postgres.roles`;
  return [
    ...unless(
      facts.login !== undefined || facts.may.createLogin,
      'FEED_LOGIN',
      `the role ${login} does not exist, and cfha needs a superuser to create it`,
      byHand,
    ),
    ...unless(
      facts.login === undefined || (facts.login.canLogin && facts.login.canReplicate),
      'FEED_LOGIN',
      `the role ${login} lacks the attribute LOGIN or REPLICATION`,
      `as a superuser: alter role "${login}" login replication`,
    ),
    ...unless(
      hasPassword,
      'FEED_LOGIN',
      `the password file has no password for ${login}`,
      `add the line HOST:PORT:DATABASE:${login}:PASSWORD`,
    ),
  ];
}

/**
 * Returns the problems of an existing subscription's slot. A missing or invalidated slot needs `cfha feed repair`. A
 * new slot alone would start at a later LSN, and rows would be missing without any error.
 */
function findSlotProblems(
  { facts, name, setup, number }: InspectedRegion,
  existing: Subscription,
): readonly FeedProblem[] {
  const slot = facts.slots.find((one) => one.name === existing.slot);
  const foreign = describeForeignSlot(slot);
  if (foreign !== undefined)
    return [
      ['SLOT_LOST', foreign, `correct the key database; if it is right: cfha feed repair --region ${number} --moved`],
    ];
  // A repair refuses a region without its publication.
  const again =
    findPublication(setup) === undefined
      ? `finish restoring the region; if its publication is gone for good: cfha feed remove --region ${number}, then cfha feed init --replace-region ${number}`
      : `create the slot again and compare all rows: cfha feed repair --region ${number}`;
  return [
    ...unless(
      slot !== undefined,
      'SLOT_LOST',
      `the subscription ${name} exists, but its slot ${existing.slot ?? ''} does not: rows are missing in the global database`,
      again,
    ),
    ...unless(
      slot?.walStatus !== 'lost',
      'SLOT_LOST',
      `the slot ${existing.slot ?? ''} has exceeded max_slot_wal_keep_size: rows are missing in the global database`,
      again,
    ),
  ];
}

/** Returns a problem if the subscription is disabled, for example after an interrupted command. */
function findPausedProblem({ name, number }: InspectedRegion, { isEnabled }: Subscription): readonly FeedProblem[] {
  return [
    ...unless(
      isEnabled,
      'FEED_PAUSED',
      `the subscription ${name} is disabled: the global database gets no changes, and the region retains its WAL`,
      `enable it: cfha feed resume --region ${number}`,
    ),
  ];
}

function findRegionWarnings(
  { facts, publication, number, setup }: InspectedRegion,
  global: GlobalFacts,
): readonly FeedProblem[] {
  return [
    ...unless(
      facts.walLimitBytes !== undefined,
      'SLOTS_UNLIMITED',
      'max_slot_wal_keep_size has no limit: while the global database is unreachable, WAL can fill the disk of the region',
      'set max_slot_wal_keep_size, for example to 4GB',
    ),
    ...unless(
      Math.min(facts.version, global.version) >= 170000,
      'FEED_FAILOVER',
      'without PostgreSQL 17 on both sides, a failover of the region stops the feed, because no standby has the slot; only the extension pg_failover_slots prevents that',
      `install the repair service, by the key feed of a region file. Or after each failover: cfha feed repair --region ${number}`,
    ),
    ...unless(
      findPublication(setup, publication)?.truncates !== true,
      'TRUNCATE',
      `the publication ${publication} sends TRUNCATE, which removes the rows of all regions from a global table`,
      `in the region: alter publication ${quoteIdentifier(publication)} set (${publishWithoutTruncateOption})`,
    ),
  ];
}

function findConnectionRisks({
  name,
  number,
  setup,
  links: { wanted, present },
}: InspectedRegion): readonly FeedProblem[] {
  return [
    ...unless(
      wanted.address === present.address,
      'FEED_ADDRESS',
      `${name} connects to ${present.address}, but the feed file has ${wanted.address}: cfha feed repair will refuse to create a new slot`,
      `use the virtual IP in both; if the feed file is right: cfha feed repair --region ${number} --moved`,
    ),
    ...unless(
      present.isVerified || (wanted.isVerified && 'sslmode' in setup.missingOptions),
      'FEED_TLS',
      'the global server does not verify the certificate of the region, and may receive the rows in clear text',
      'set ca for the region in the feed file, for an appliance with sslmode: verify-ca; if the subscription connects by a URI, add sslmode=verify-full and sslrootcert to that',
    ),
  ];
}
