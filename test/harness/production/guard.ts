// The proof by checksums that a command has changed nothing outside its own directories.
import { lstatSync, readdirSync, readFileSync, readlinkSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { readValue, untilTrue, type World } from '../backup/servers.ts';
import { isUp, sql, type Instance } from '../postgres/instance.ts';
import { expectNone, listDifferences } from './content.ts';

const pageBytes = 8192;

const isWithin = (path: string, directory: string): boolean => path === directory || path.startsWith(`${directory}/`);

/** What a running server changes without WAL, or with every transaction. */
const bookkeeping =
  /\/(pg_(xact|subtrans|commit_ts|multixact|stat|stat_tmp|logical|replslot|twophase)\/.*|pgsql_tmp|pg_control|pg_internal\.init|\d+_(fsm|vm))$/;

/** A running server: where its files are, and the LSN before the command. */
type Running = Readonly<{ directories: readonly string[]; unwatched: readonly string[]; markers: string; lsn: bigint }>;

/**
 * `files` has the owner, mode and checksum of each path. A table of a running server has a checksum for each page
 * instead.
 */
type Snapshot = Readonly<{ files: Map<string, string>; pages: Map<string, readonly Page[]> }>;
type Page = Readonly<{ checksum: number; lsn: bigint }>;

/** Writes all changed pages to disk, and waits for the archiver. */
async function settle(servers: readonly Instance[]): Promise<void> {
  const [primaries, standbys]: [Instance[], Instance[]] = [[], []];
  for (const server of servers)
    ((await readValue(server, 'pg_is_in_recovery()')) === 'true' ? standbys : primaries).push(server);
  for (const primary of primaries) {
    await sql(primary, 'checkpoint');
    const end = await readValue(primary, 'pg_current_wal_flush_lsn()');
    await untilTrue(primary, `select coalesce(bool_and(replay_lsn >= '${end}'), true) from pg_stat_replication`);
    await untilTrue(primary, "select count(*) = 0 from pg_ls_archive_statusdir() where name ~ 'ready'");
  }
  for (const standby of standbys) await sql(standby, 'checkpoint');
}

async function describeRunning(server: Instance): Promise<Running> {
  const { data, folder } = server;
  return {
    directories: [data, join(folder, 'volumes'), ...listTablespaces(data)],
    unwatched: [join(folder, 'log'), join(folder, 'volumes/wal/pg_wal'), realpathSync(join(data, 'pg_wal'))],
    markers: join(data, 'base', await readValue(server, "select oid from pg_database where datname = 'postgres'")),
    lsn: BigInt(await readValue(server, "select redo_lsn - '0/0' from pg_control_checkpoint()")),
  };
}

const listTablespaces = (data: string): readonly string[] =>
  readdirSync(join(data, 'pg_tblspc')).map((oid) => realpathSync(join(data, 'pg_tblspc', oid)));

const findServer = (running: readonly Running[], path: string): Running | undefined =>
  running.find(({ directories }) => directories.some((directory) => isWithin(path, directory)));

function readPages(path: string): readonly Page[] {
  const bytes = readFileSync(path);
  return Array.from({ length: Math.floor(bytes.length / pageBytes) }, (_, n) => {
    const page = bytes.subarray(n * pageBytes, (n + 1) * pageBytes);
    return { checksum: crc32(page), lsn: (BigInt(page.readUInt32LE(0)) << 32n) + BigInt(page.readUInt32LE(4)) };
  });
}

function takeSnapshot(root: string, skipped: readonly string[], running: readonly Running[]): Snapshot {
  const snapshot: Snapshot = { files: new Map(), pages: new Map() };
  const readChecksum = (path: string): string => {
    const isTable = /^\d+(\.\d+)?$/.test(basename(path)) && findServer(running, path) !== undefined;
    if (isTable) snapshot.pages.set(path, readPages(path));
    return isTable ? 'table' : `checksum ${crc32(readFileSync(path))}`;
  };
  const visit = (path: string): void => {
    if (skipped.includes(path) || (bookkeeping.test(path) && findServer(running, path) !== undefined)) return;
    const stat = lstatSync(path);
    const content = stat.isFile() ? readChecksum(path) : stat.isSymbolicLink() ? `link to ${readlinkSync(path)}` : '';
    snapshot.files.set(path, `owner ${stat.uid} mode ${stat.mode.toString(8)} ${content}`);
    if (stat.isDirectory()) for (const name of readdirSync(path)) visit(join(path, name));
  };
  visit(root);
  return snapshot;
}

/**
 * After a checkpoint, a server logs each change of a page, hint bits included. A changed page with an older LSN has
 * another writer.
 */
function findForeignPages(before: Snapshot, after: Snapshot, running: readonly Running[]): readonly string[] {
  return [...after.pages].flatMap(([path, pages]) => {
    const [former, since] = [before.pages.get(path) ?? [], findServer(running, path)?.lsn ?? 0n];
    if (pages.length < former.length) return [`${path}: truncated`];
    const n = former.findIndex(
      ({ checksum }, at) => pages[at]?.checksum !== checksum && (pages[at]?.lsn ?? 0n) < since,
    );
    return n < 0 ? [] : [`${path}: page ${n} was changed, and not by its server`];
  });
}

/**
 * Runs `work`, and throws if a file of the stage has changed outside the paths `own`. The stage's running servers may
 * still archive segments, get markers in the database postgres, and change pages through their WAL: `expectContent`
 * judges those changes. A server that `work` starts or stops needs its `folder` in `own`.
 */
export async function expectOnlyChanges<T>(stage: World, own: readonly string[], work: () => Promise<T>): Promise<T> {
  const servers = stage.servers.filter((server) => isUp(server) && !own.some((path) => isWithin(server.data, path)));
  await settle(servers);
  const running = await Promise.all(servers.map(describeRunning));
  const jobFiles = stage.servers.map(({ folder }) => `${folder}.json`);
  const skipped = [...own, ...jobFiles, ...running.flatMap(({ unwatched }) => unwatched)];
  const before = takeSnapshot(stage.root, skipped, running);
  const result = await work();
  await settle(servers);
  const after = takeSnapshot(stage.root, skipped, running);
  const mayAppear = (path: string): boolean =>
    running.some(({ markers }) => isWithin(path, markers)) ||
    (isWithin(path, stage.archive) && /^[0-9A-F]{24}/.test(basename(path)));
  const files = new Map([...after.files].filter(([path]) => before.files.has(path) || !mayAppear(path)));
  const differences = [...listDifferences(before.files, files), ...findForeignPages(before, after, running)];
  expectNone(differences, `the files outside ${own.join(', ') || 'the command'}`);
  return result;
}
