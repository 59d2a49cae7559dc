// Upgrades a data directory of an earlier major version with pg_upgrade, for `postgres.source.upgrade` and for
// `cfha upgrade-postgres`. The functions run on the node, in a workspace (upgrade/workspace.ts).
import { basename } from 'node:path';
import { extendFile, readText } from '../../../lib/host/files/disk.ts';
import { isPresent, leadsToDirectory, listMatching, createMark, removeTree } from '../../../lib/host/files/tree.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { ServerSettings } from '../../../lib/postgres/second-server/settings.ts';
import { runSql, splitLines, type Client } from '../copy/clients.ts';
import { readInventory, requireNoLoss, type Inventory } from '../copy/comparison.ts';
import type { InventoryDepth } from '../copy/inventory-sql.ts';
import { expectSuccess } from '../copy/programs.ts';
import type { Remark } from '../copy/remarks.ts';
import { createNewServer, joinLines, listReportFolders, runPgUpgrade, writeAutoConf } from './new-server.ts';
import { prepareOldServer, readOldFacts, startOldServer } from './old-server.ts';
import { createClient, startServer, stopServer } from './servers.ts';
import { innerName, type Workspace } from './workspace.ts';

type Demand<Seen> = Readonly<{
  settings: ServerSettings;
  /** How much of the two servers is compared. */
  depth: InventoryDepth;
  /** Reads the old server before the upgrade. */
  inspect: (client: Client) => Promise<Seen>;
}>;

/** `origins`: how many replication origins the old server has admitted. */
type Outcome<Seen> = Readonly<{ remarks: readonly Remark[]; seen: Seen; origins: number }>;

// pg_upgrade drops the settings of ALTER ROLE ALL SET.
const readCommonSettingsSql = `SELECT translate(encode(textsend(setconfig::text), 'base64'), chr(10), '') FROM pg_db_role_setting
WHERE setdatabase = 0 AND setrole = 0`;
const writeCommonSettingsSql = `INSERT INTO pg_db_role_setting SELECT 0, 0, convert_from(decode(:'common', 'base64'), getdatabaseencoding())::text[]
WHERE NOT EXISTS (SELECT 1 FROM pg_db_role_setting WHERE setdatabase = 0 AND setrole = 0)`;

/** Appends lines to a file, which may be missing, and flushes it. Returns the whole text. */
export function appendLines(file: string, lines: readonly string[]): string {
  let whole = '';
  createMark(file);
  extendFile(file, (text) => (whole = text + joinLines(lines)));
  return whole;
}

/** Returns the line that keeps room for the subscriptions of an old server with that many replication origins. */
export const listOriginLines = (major: number, origins: number): readonly string[] =>
  major >= 18 && origins > 10 ? [`max_active_replication_origins = ${origins}`] : [];

async function allowConnections(client: Client, names: readonly string[], isAllowed: boolean): Promise<void> {
  const sql = `UPDATE pg_database SET datallowconn = ${String(isAllowed)} WHERE translate(encode(textsend(datname::text), 'base64'), chr(10), '') = :'name'`;
  for (const name of names) await runSql(client, 'postgres', sql, { name });
}

function dropSlots(data: string): readonly Remark[] {
  const slots = listMatching(`${data}/pg_replslot`).filter(leadsToDirectory);
  for (const slot of slots) removeTree(slot);
  return slots.map((slot) => ({ kind: 'lost slot', name: basename(slot) }));
}

function listLostPositions(source: Inventory, major: number): readonly Remark[] {
  return source
    .filter(({ rank, kind }) => major >= 10 && major < 17 && rank === 'must' && kind === 'subscription')
    .map(({ name }) => ({ kind: 'lost subscription position', name }));
}

/** pg_upgrade marks the hash indexes of a version before 10 as invalid, and writes the script that rebuilds them. */
async function rebuildHashIndexes(client: Client, next: string): Promise<void> {
  const file = `${listReportFolders(next)[0]}/reindex_hash.sql`;
  if (!isPresent(file)) return;
  const script = readText(file);
  if (script === undefined) throw new OperationalError(`${file} cannot be read`);
  await runSql(client, 'postgres', script);
}

/** Both servers have run with settings of their own, so only the preflight can list those of the source. */
const omitServerSettings = (inventory: Inventory): Inventory =>
  inventory.filter(({ rank, kind }) => rank !== 'may' || !kind.startsWith('server setting'));

function compare(source: Inventory, result: Inventory): readonly Remark[] {
  try {
    return requireNoLoss(omitServerSettings(source), omitServerSettings(result), 'The upgraded data are not used:');
  } catch (error) {
    // `cfha upgrade-postgres` shows only the last lines of a failure.
    throw error instanceof OperationalError ? new OperationalError(error.message.replaceAll('\n', ' ')) : error;
  }
}

/**
 * Upgrades the old data into their directory `innerName`, which must be empty or missing, and compares the two. They
 * share their files, so the old data are unusable afterwards.
 */
export async function upgradeOldData<Seen>(space: Workspace, demand: Demand<Seen>): Promise<Outcome<Seen>> {
  const { settings, depth, inspect } = demand;
  const { data, major } = space.old;
  const next = `${data}/${innerName}`;
  const server = await prepareOldServer(space, settings);
  const slots = dropSlots(data);
  const installer = await startOldServer(space, server);
  const client = createClient(space, { user: installer });
  const facts = await readOldFacts(client, major);
  // The inventory would wait without end for the locks of such a transaction.
  if ((await runSql(client, 'postgres', 'SELECT 1 FROM pg_prepared_xacts LIMIT 1')) !== '')
    throw new OperationalError('pg_upgrade refuses prepared transactions. End those in pg_prepared_xacts');
  // The old data remember which databases were closed, so that the upgrade can be repeated.
  const closed = splitLines(appendLines(`${data}/pg_cfha_closed`, facts.closed));
  await allowConnections(client, closed, true);
  const seen = await inspect(client);
  const source = await readInventory(client, depth);
  const common = await runSql(client, 'postgres', readCommonSettingsSql);
  await stopServer(space, server);

  const upgrade = { server, facts, installer, settings, next };
  const upgraded = await createNewServer(space, upgrade);
  await runPgUpgrade(space, upgrade, '--link');

  await startServer(space, upgraded);
  if (common !== '') await runSql(client, 'postgres', writeCommonSettingsSql, { common });
  await rebuildHashIndexes(client, next);
  const result = await readInventory(client, depth);
  await allowConnections(client, closed, false);
  await stopServer(space, upgraded);
  const remarks = [...slots, ...listLostPositions(source, major), ...compare(source, result)];
  writeAutoConf(space, next, upgraded.autoConf);
  appendLines(`${next}/postgresql.conf`, [...upgraded.inherited, ...listOriginLines(upgraded.major, server.origins)]);
  for (const folder of listReportFolders(next)) removeTree(folder);
  expectSuccess(await space.run(['sync', '-f', '--', next]));
  return { remarks, seen, origins: server.origins };
}
