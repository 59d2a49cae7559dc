// What the preflight and the run report about the content of a real source: extensions, libraries, locales, settings
// and collations.
import { appendFileSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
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
import { ensureGermanLocale, germanLocale } from '../../harness/postgres/locale.ts';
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
    'SOURCE_EXTENSION_MISSING: db1: extensions of the source are not installed: adminpack (in vmdb_production). …',
    'SOURCE_LOCALE_MISSING: db1: the locale de_AT.UTF-8 of the source does not exist…',
    library,
  ];
  expectMessages(await errors(dumped(move)), all);
  expectMessages(await errors(upgraded(move)), all);
  const file = join(root, 'vmdb.dump');
  await must(asService(`${bindir}/pg_dump`, '-h', root, '-p', String(port), '-Fc', '-f', file, 'vmdb_production'));
  expectMessages(await errors({ dump_file: file }), ['SOURCE_EXTENSION_MISSING: …installed: adminpack. …']);
  await stopSource(move);
  expectMessages(await errors(upgraded(move)), [library]);
}

/** `root` and `zabbix` own databases, and `reader` only has a session. */
export async function findRefusedLogins(move: Move): Promise<void> {
  await createSource(move);
  await ask(
    move.from,
    'postgres',
    "CREATE ROLE zabbix LOGIN; CREATE DATABASE zabbix OWNER zabbix; ALTER ROLE reader PASSWORD 'r'",
  );
  const session = new pg.Client({
    host: '127.0.0.1',
    port: move.from.port,
    user: 'reader',
    password: 'r',
    database: 'zabbix',
  });
  await session.connect();
  const notes = (await inspect(move, dumped(move)).finally(() => session.end())).filter((one) =>
    one.includes('will refuse'),
  );
  const names = /will refuse them: (.*?)\. If/.exec(notes.join())?.[1]?.split(', ');
  expectEqual(names?.toSorted(), ['reader to zabbix', 'root to vmdb_production', 'zabbix to zabbix'], notes.join());
}

const sorted = `CREATE DATABASE "it's sorted" TEMPLATE template0 LOCALE '${germanLocale}';
\\connect "it's sorted"
CREATE TABLE words (id integer PRIMARY KEY, word text);
CREATE INDEX "By word" ON words (word);
CREATE INDEX by_bytes ON words (word COLLATE "C");
`;

const glibcNote = (built: string) =>
  `SOURCE_COLLATION: database it's sorted has indexes that were sorted by glibc ${built}, and the first node has 2.…: public."By word". …`;

const selectCollationNotes = (messages: readonly string[]) =>
  messages.filter((one) => /^SOURCE_(COLLATION|UNREAD)/.test(one));

/** Runs the commands of the notes in the new region, and returns the indexes that have new files afterwards. */
async function followNotes({ to }: Move, notes: readonly string[]): Promise<readonly string[]> {
  const sql = "SELECT relname, relfilenode FROM pg_class WHERE relkind = 'i' AND oid >= 16384 ORDER BY 1";
  const before = await ask(to, "it's sorted", sql);
  for (const note of notes)
    await must([
      'env',
      '-C',
      '/',
      `PGHOST=${to.root}`,
      'sh',
      '-c',
      /Run (.*) on the primary/.exec(note)?.[1] ?? 'false',
    ]);
  const changed = (await ask(to, "it's sorted", sql)).split('\n').filter((line) => !before.includes(line));
  return changed.map((line) => line.split('|')[0] ?? '');
}

/** The catalog gets the version that initdb of PostgreSQL 13 records on EL 7. */
export async function findCollationsOfUpgrade(move: Move): Promise<void> {
  ensureGermanLocale();
  await createSource(move);
  await ask(move.from, 'postgres', sorted);
  const source = upgraded(move);
  expectMessages(selectCollationNotes(await inspect(move, source)), []);
  await ask(move.from, "it's sorted", "UPDATE pg_collation SET collversion = '2.17' WHERE collversion IS NOT NULL");
  expectMessages(selectCollationNotes(await inspect(move, source)), [glibcNote('2.17')]);
  await stopSource(move);
  const notes = selectCollationNotes(await bring(move, source));
  expectMessages(notes, [glibcNote('2.17')]);
  await startRegion(move, source);
  expectEqual(await followNotes(move, notes), ['By word'], 'the rebuilt indexes');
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

const otherVersions = `CREATE COLLATION present (provider = icu, locale = 'de');
CREATE COLLATION former (provider = icu, locale = 'de', version = '153.14');
CREATE INDEX by_present ON words (word COLLATE present);
CREATE INDEX by_former ON words (word COLLATE former);
UPDATE pg_database SET datcollversion = '2.28' WHERE datname = current_database();`;

export async function findCollationsOfCopy(given: Move, prepare: (move: Move) => Promise<Source>): Promise<void> {
  ensureGermanLocale();
  const move = await fromVersion(given, 17);
  await createSource(move);
  await ask(move.from, 'postgres', sorted + otherVersions);
  const source = await prepare(move);
  const notes = selectCollationNotes(await bring(move, source)).toSorted();
  const icuNote = 'SOURCE_COLLATION: … sorted by ICU collation 153.14, and the first node has 1…: public.by_former. …';
  expectMessages(notes, [icuNote, glibcNote('2.28')]);
  await startRegion(move, source);
  expectEqual(await followNotes(move, notes), ['By word', 'by_former'], 'the rebuilt indexes');
}
