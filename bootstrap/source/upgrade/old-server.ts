// Runs the old server of an upgrade, and reads what the new one must take from it.
import { listMatching } from '../../../lib/host/files/tree.ts';
import { inheritedNames, type ServerSettings } from '../../../lib/postgres/second-server/settings.ts';
import { listVersionDirectories } from '../../../lib/node/data/places.ts';
import { runSql, splitLines, trySql, type Client } from '../copy/clients.ts';
import { writePrivateFile } from '../copy/programs.ts';
import { findConfigured, isLeftOver, listLocatingOptions, readConfigured } from './old-database.ts';
import {
  createClient,
  createStartError,
  formatOptions,
  listIsolation,
  startServer,
  stopServer,
  writeAccessRules,
  type Server,
} from './servers.ts';
import type { Workspace } from './workspace.ts';

/** The settings that the new server takes from the old one, besides those with a dot in their names. */
const upgradedNames = [...inheritedNames, 'default_text_search_config'];

/** `common`: the settings that both servers get. `origins`: how many replication origins the old server admits. */
export type OldServer = Server & Readonly<{ common: ServerSettings; origins: number }>;

export async function readOriginLimit({ run, old }: Workspace): Promise<number> {
  if (old.major < 10) return 0;
  return Number(
    await readConfigured(run, old, old.major < 18 ? 'max_replication_slots' : 'max_active_replication_origins'),
  );
}

/**
 * pg_dump locks all tables of a database at once. Each table has a file, and the lock table has that many entries for
 * each connection.
 */
async function deriveLimits({ run, old }: Workspace): Promise<ServerSettings> {
  const connections = Math.max(Number(await readConfigured(run, old, 'max_connections')), 50);
  const locks = Number(await readConfigured(run, old, 'max_locks_per_transaction'));
  const tablespaces = listMatching(`${old.data}/pg_tblspc`).flatMap((link) =>
    listVersionDirectories(link, old.version),
  );
  const files = [`${old.data}/base`, ...tablespaces]
    .flatMap((folder) => listMatching(folder))
    .reduce((sum, database) => sum + listMatching(database, /^[^_.]+$/).length, 0);
  return {
    max_connections: connections,
    max_locks_per_transaction: Math.max(locks, Math.trunc((2 * files) / connections) + 64),
  };
}

/**
 * Of the administrator's `settings`, the old server gets those that it knows and that have a plain value. These must be
 * on its command line, and pg_upgrade passes that through two shells.
 */
export async function prepareOldServer(space: Workspace, settings: ServerSettings): Promise<OldServer> {
  const { run, old, work, reach } = space;
  const common = { hba_file: writeAccessRules(space, 'trust'), ...(await deriveLimits(space)) };
  writePrivateFile(reach(`${work}/ident.conf`), []);
  const own = { ...common, ident_file: `${work}/ident.conf`, ...listIsolation(old.major) };
  const options = [...listLocatingOptions(old), ...formatOptions(own)];
  for (const [name, value] of Object.entries(settings)) {
    const isPlain = name !== 'shared_preload_libraries' && /^[a-z0-9_]+$/.test(name) && /^[\w.]+$/.test(String(value));
    if (isPlain && (await findConfigured(run, old, name)) !== undefined) options.push('-c', `${name}=${value}`);
  }
  return { bindir: old.bindir, data: old.data, options, common, origins: await readOriginLimit(space) };
}

/** pg_upgrade works only as the superuser that initdb has created, which may have any name. */
export const installerSql = 'SELECT rolname FROM pg_catalog.pg_roles WHERE oid OPERATOR(pg_catalog.=) 10';

/** Returns the name of the superuser of `installerSql`. */
export async function startOldServer(space: Workspace, server: Server): Promise<string> {
  const { run, old } = space;
  if (isLeftOver(old) && (await run([`${old.bindir}/pg_ctl`, '-D', old.data, 'status'])).code === 0)
    await stopServer(space, server);
  await startServer(space, server);
  const asked = await trySql(createClient(space), 'postgres', installerSql);
  if (asked.code === 0) return asked.stdout.replace(/\n$/, '');
  // The data have no role for the service user.
  await stopServer(space, server);
  const alone = await run([`${old.bindir}/postgres`, '--single', '-D', old.data, ...server.options, 'postgres'], {
    input: `${installerSql}\n`,
  });
  const installer = /rolname = "(.+)".\(typeid/.exec(alone.stdout)?.[1];
  if (installer === undefined) throw createStartError(`${asked.stderr}\n${alone.stderr}`);
  await startServer(space, server);
  return installer;
}

const selectLineSql = `SELECT name || ' = ''' || replace(replace(replace(setting, chr(92), repeat(chr(92), 2)), '''', ''''''), chr(10), chr(92) || 'n') || ''''`;

const inheritedSql = `${selectLineSql}
FROM pg_settings WHERE source = 'configuration file' AND (name LIKE '%.%' OR name IN ('${upgradedNames.join("', '")}')) ORDER BY name`;

/** Only this view has the settings that no loaded library defines. */
const customSql = `${selectLineSql} FROM pg_file_settings WHERE name LIKE '%.%' ORDER BY seqno`;

const closedSql = `SELECT translate(encode(textsend(datname::text), 'base64'), chr(10), '') FROM pg_database
  WHERE NOT datallowconn AND datconnlimit <> -2 AND datname <> 'template0'`;

export type OldFacts = Readonly<{
  /** The options that give initdb the locale of the old instance, which pg_upgrade before version 16 requires. */
  locale: readonly string[];
  /** The settings that the new server takes over, as lines of a configuration file. */
  inherited: readonly string[];
  /** The names of the databases that allow no connections, in base64. */
  closed: readonly string[];
}>;

export async function readOldFacts(client: Client, major: number): Promise<OldFacts> {
  const ask = async (sql: string) => splitLines(await runSql(client, 'postgres', sql));
  const localeSql = `SELECT unnest(ARRAY['--encoding=' || pg_encoding_to_char(encoding), '--lc-collate=' || datcollate, '--lc-ctype=' || datctype])
  FROM pg_database WHERE datname = 'template0'`;
  return {
    locale: await ask(localeSql),
    inherited: [...(major < 10 ? [] : await ask(customSql)), ...(await ask(inheritedSql))],
    closed: await ask(closedSql),
  };
}
