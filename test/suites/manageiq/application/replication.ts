// A stand-in for ManageIQ's replication code, after lib/extensions/ar_migration.rb, lib/tasks/evm_dbsync.rake,
// lib/miq_pglogical.rb and app/models/pglogical_subscription.rb of ManageIQ/manageiq ef8c0702e3.
import { passwords } from '../../../harness/feed/servers.ts';
import { port, readValue, sql, untilTrue } from '../../../harness/postgres/instance.ts';
import { untilFits } from '../../../harness/waiting.ts';
import { runAsOwner, type Database } from './deployment.ts';
import { excludedTables, firstId, sequencesSql } from './schema.ts';

/** `data` changes the rows of the database's own region, which the condition `mine` selects. */
export type Migration = Readonly<{ version: string; schema?: string; data?: (mine: string) => string }>;

const inRegion = (region: number): string => `id >= ${firstId(region)} and id < ${firstId(region + 1)}`;

const exists = async (database: Database, rows: string): Promise<boolean> =>
  (await readValue(database, `exists (select from ${rows})`)) === 'true';

async function listNames(database: Database, query: string): Promise<string[]> {
  return (await sql<{ name: string }>(database, query)).map(({ name }) => name);
}

/**
 * Plays `rake db:migrate`. Unless the owner is a superuser, ManageIQ leaves out everything that concerns replication.
 */
export async function migrate(database: Database, migrations: readonly Migration[]): Promise<void> {
  const replicates = await exists(database, "pg_user where usename = 'cloudforms' and usesuper");
  const subscriptions = replicates ? await listNames(database, 'select subname as name from pg_subscription') : [];
  for (const migration of migrations) {
    for (const subscription of subscriptions) await waitForRegion(database, subscription, migration.version);
    await runMigration(database, migration, replicates);
  }
  if (replicates && (await exists(database, "pg_publication where pubname = 'miq'"))) await setTables(database);
  for (const subscription of subscriptions)
    await sql(database, `alter subscription ${subscription} refresh publication`);
}

async function runMigration(database: Database, migration: Migration, replicates: boolean): Promise<void> {
  const { version, schema, data } = migration;
  const statements = [
    schema,
    sequencesSql(database.number),
    data?.(inRegion(database.number)),
    replicates ? `insert into schema_migrations_ran (version, created_at) values ('${version}', now())` : '',
    `insert into schema_migrations values ('${version}')`,
  ];
  await runAsOwner(database, statements.join(';'));
}

/**
 * Waits for the region's record of a migration, and restarts the subscription every second. The name tells the region.
 */
async function waitForRegion(global: Database, subscription: string, version: string): Promise<void> {
  const region = Number.parseInt(subscription.split('_')[1] ?? '') || 0;
  const hasArrived = async (): Promise<boolean> => {
    if (await exists(global, `schema_migrations_ran where version = '${version}' and ${inRegion(region)}`)) return true;
    await sql(global, `alter subscription ${subscription} disable`);
    await sql(global, `alter subscription ${subscription} enable`);
    return false;
  };
  await untilFits(`region ${region} has run migration ${version}`, hasArrived, Boolean);
}

/** Sets the publication to all tables but ManageIQ's excluded ones: without ONLY, and without row filters. */
async function setTables(region: Database): Promise<void> {
  const all = await listNames(
    region,
    "select quote_ident(tablename) as name from pg_tables where schemaname = 'public'",
  );
  const tables = all.filter((table) => !excludedTables.includes(table));
  await runAsOwner(region, `alter publication miq set table ${tables.join(', ')}`);
}

const nameSubscription = ({ number }: Database): string => `region_${number}_subscription`;

const connectionTo = ({ address }: Database, user: keyof typeof passwords): string =>
  `$$dbname='postgres' host='${address}' user='${user}' password='${passwords[user]}' port='${port}'$$`;

/** Sets up replication as ManageIQ's interface does, with the owner as its login, and waits for the first copy. */
export async function subscribe(global: Database, region: Database): Promise<void> {
  const name = nameSubscription(region);
  await runAsOwner(region, 'create publication miq');
  await setTables(region);
  await sql(region, `select pg_create_logical_replication_slot('${name}', 'pgoutput')`);
  await runAsOwner(
    global,
    `create subscription ${name} connection ${connectionTo(region, 'cloudforms')} publication miq
 with (create_slot = false, slot_name = '${name}')`,
  );
  await untilTrue(global, "select bool_and(srsubstate = 'r') from pg_subscription_rel", 'the first copy is complete');
}

/** Saves a subscription as ManageIQ's interface does: only five keys of the connection string remain. */
export async function saveSubscription(global: Database, region: Database): Promise<void> {
  await runAsOwner(
    global,
    `alter subscription ${nameSubscription(region)} connection ${connectionTo(region, 'cfha_feed')}`,
  );
}
