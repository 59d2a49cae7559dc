// What the preflight and the run report about the content of a real source: extensions, libraries, locales, settings
// and collations.
import { appendFileSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  bring,
  dumped,
  expectEqual,
  expectMessages,
  inspect,
  startRegion,
  upgraded,
  type Source,
} from '../../harness/bootstrap/goals.ts';
import { must } from '../../harness/bootstrap/server.ts';
import {
  ask,
  asService,
  createSource,
  fromVersion,
  oldData,
  startSource,
  stopSource,
  type Move,
} from '../../harness/bootstrap/source.ts';
import { createOtherOrder } from '../../harness/postgres/locale.ts';
import { preparations } from './awkward-paths.ts';

/** PostgreSQL 17 has no adminpack any more. The Austrian locale exists for the source server only. */
export async function findMissingParts(move: Move): Promise<void> {
  const { root, port, bindir } = move.from;
  await createSource(move);
  const errors = async (source: Source) => (await inspect(move, source)).filter((one) => /^\w+_MISSING/.test(one));
  expectEqual(await errors(dumped(move)), [], 'a source that needs nothing');
  await stopSource(move);
  mkdirSync(join(root, 'locales'));
  await must(['localedef', '-i', 'de_AT', '-f', 'UTF-8', join(root, 'locales/de_AT.UTF-8')]);
  mkdirSync(join(oldData(move), 'more.d'));
  writeFileSync(join(oldData(move), 'more.d/1.conf'), "shared_preload_libraries = 'pg_stat_statements, adminpack'");
  appendFileSync(join(oldData(move), 'postgresql.conf'), "include_dir = 'more.d'\n");
  await startSource(move, [`LOCPATH=${root}/locales`]);
  await ask(move.from, 'postgres', "CREATE DATABASE wien TEMPLATE template0 LOCALE 'de_AT.UTF-8'");
  await ask(move.from, 'vmdb_production', 'CREATE EXTENSION adminpack');
  const library = 'SOURCE_LIBRARY_MISSING: db1: the source preloads the library adminpack, …';
  const all = [
    'SOFTWARE_MISSING: db1: extensions of the source are not installed: adminpack (in vmdb_production). …',
    'SOFTWARE_MISSING: db1: the locale de_AT.UTF-8 of the source does not exist…',
    library,
  ];
  expectMessages(await errors(dumped(move)), all);
  expectMessages(await errors(upgraded(move)), all);
  const file = join(root, 'vmdb.dump');
  await must(asService(`${bindir}/pg_dump`, '-h', root, '-p', String(port), '-Fc', '-f', file, 'vmdb_production'));
  expectMessages(await errors({ dump_file: file }), ['SOFTWARE_MISSING: …installed: adminpack. …']);
  await stopSource(move);
  expectMessages(await errors(upgraded(move)), [library]);
}

const sorted = `CREATE DATABASE "it's sorted" TEMPLATE template0 LOCALE 'en_US.UTF-8';
\\connect "it's sorted"
CREATE TABLE words (id serial PRIMARY KEY, word text, letters text);
INSERT INTO words (word, letters) SELECT 'user' || (ARRAY['-', '_', '.', ''])[n % 4 + 1] || n, 'a' || n FROM generate_series(1, 2000) n;
CREATE UNIQUE INDEX "By word" ON words (word);
CREATE INDEX by_letters ON words (letters);
CREATE INDEX by_bytes ON words (word COLLATE "C");
CREATE INDEX early ON words (id) WHERE word < 'user1';
`;

/** Restarts the source with a locale en_US that sorts by bytes, as if it had another C library. */
async function sortDifferently(move: Move): Promise<void> {
  await must(['localedef', '-i', 'en_US', '-f', 'UTF-8', 'en_US.UTF-8']);
  await createSource(move);
  await stopSource(move);
  await startSource(move, [`LOCPATH=${await createOtherOrder(move.from.root)}`]);
  await ask(move.from, 'postgres', sorted);
}

/** `by_letters` has the same order in both libraries, so it is only tested. */
async function expectRebuilt(move: Move, source: Source): Promise<void> {
  const notes = await bring(move, source);
  const rebuilt = /were rebuilt[^:]*: (.*?)\. Expect/.exec(notes.join('\n'))?.[1];
  expectEqual(rebuilt, `public."By word" in it's sorted, public.early in it's sorted`, 'the rebuilt indexes');
  await startRegion(move, source);
  const check = `CREATE EXTENSION amcheck; SELECT count(bt_index_check(indexrelid, true)::text) FROM pg_index WHERE indrelid = 'words'::regclass;
    SELECT datcollversion = pg_database_collation_actual_version(oid) FROM pg_database WHERE datname = current_database()`;
  expectEqual(await ask(move.to, "it's sorted", check), '5\nt', 'amcheck, and the recorded version');
}

/** The catalog gets the version that initdb of PostgreSQL 13 records on EL 7. */
export async function findCollationsOfUpgrade(move: Move): Promise<void> {
  await sortDifferently(move);
  await ask(move.from, "it's sorted", "UPDATE pg_collation SET collversion = '2.17' WHERE collversion IS NOT NULL");
  const notes = (await inspect(move, upgraded(move))).filter((one) => /^SOURCE_(COLLATION|UNREAD)/.test(one));
  expectMessages(notes, ["SOURCE_COLLATION: database it's sorted has indexes that were sorted by glibc 2.17, …"]);
  await stopSource(move);
  await expectRebuilt(move, upgraded(move));
}

/** Each function prepares a running server as a source of the region's own version. */
export const physicalCopies: Readonly<Record<string, (move: Move) => Promise<Source>>> = {
  clone: preparations.clone,
  tar: (move) => preparations.tar(move, join(move.from.root, 'main.tar')),
  in_place: async (move) => {
    await stopSource(move);
    renameSync(oldData(move), join(move.to.root, 'main'));
    return { in_place: true };
  },
};

/** A running source shows its order, so only the others need another recorded version. */
export async function findCollationsOfCopy(given: Move, prepare: (move: Move) => Promise<Source>): Promise<void> {
  const move = await fromVersion(given, 17);
  await sortDifferently(move);
  const version = prepare === preparations.clone ? 'datcollversion' : "'2.28'";
  await ask(
    move.from,
    "it's sorted",
    `UPDATE pg_database SET datcollversion = ${version} WHERE datname = current_database()`,
  );
  await expectRebuilt(move, await prepare(move));
}

export async function refuseMisplacedRows(given: Move): Promise<void> {
  const move = await fromVersion(given, 17);
  await sortDifferently(move);
  const partitioned = `CREATE TABLE names (name text) PARTITION BY RANGE (name);
    CREATE TABLE capitals PARTITION OF names FOR VALUES FROM (MINVALUE) TO ('a');
    INSERT INTO names VALUES ('Zoe')`;
  await ask(move.from, "it's sorted", partitioned);
  const failure = await bring(move, await preparations.clone(move)).then(() => 'the move has succeeded', String);
  expectEqual(/rows of public.capitals in it's sorted belong into another partition/.test(failure), true, failure);
}
