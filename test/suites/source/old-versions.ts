// A database of PostgreSQL 9.5, the oldest version that conda-forge has, becomes that of a region with 17.
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  bring,
  dumped,
  expectEqual,
  expectMessages,
  inspect,
  refusal,
  startRegion,
  upgraded,
  listDifferences,
  type Source,
} from '../../harness/bootstrap/goals.ts';
import { asClient, must, describeMessage, type Server } from '../../harness/bootstrap/server.ts';
import {
  ask,
  asService,
  fromVersion,
  oldData,
  startSource,
  stopSource,
  goBack,
  type Move,
} from '../../harness/bootstrap/source.ts';
import { ensureGermanLocale, germanLocale } from '../../harness/postgres/locale.ts';
import { passwords } from '../../unit/bootstrap/pretend-hosts.ts';

const content = `
CREATE ROLE mover SUPERUSER LOGIN PASSWORD '${passwords.source}';
CREATE ROLE reporting NOLOGIN;
CREATE ROLE "root" LOGIN CREATEDB PASSWORD 'smartvm' IN ROLE reporting;
ALTER ROLE "root" SET work_mem = '7MB';
CREATE DATABASE vmdb_production OWNER "root";
\\connect vmdb_production
SET ROLE "root";
CREATE TABLE vms (id bigserial PRIMARY KEY, name text NOT NULL, at timestamp DEFAULT now());
INSERT INTO vms (name) SELECT md5(n::text) FROM generate_series(1, 20000) n;
CREATE INDEX by_name ON vms (name);
CREATE INDEX by_hash ON vms USING hash (id);
CREATE TABLE "it's \\! :odd" AS SELECT 'größer'::text AS word;
GRANT SELECT ON vms TO reporting;
`;

// Settings of an appliance: one that the region can use, two that PostgreSQL has removed, and two that cfha determines.
const settings = `fsync = off
work_mem = 9MB
wal_keep_segments = 8
sql_inheritance = on
listen_addresses = '127.0.0.1'
wal_level = hot_standby
`;

const lostSettings =
  'SOURCE_LEFT_BEHIND: the region does not get the source’s values of these settings: …sql_inheritance…wal_keep_segments…';
const collationNote =
  'SOURCE_COLLATION: database vmdb_production has indexes that were sorted by glibc of an unknown version, …: public.by_name. …';

/** Creates and starts a server of PostgreSQL 9.5, with md5 passwords. */
async function createOldSource(given: Move): Promise<Move> {
  ensureGermanLocale();
  const move = await fromVersion(given, 9.5);
  const data = oldData(move);
  await must(
    asService(
      `${move.from.bindir}/initdb`,
      '-D',
      data,
      '--encoding=UTF8',
      `--locale=${germanLocale}`,
      '--lc-messages=C',
      '-A',
      'peer',
    ),
  );
  appendFileSync(join(data, 'postgresql.conf'), settings);
  writeFileSync(join(data, 'pg_hba.conf'), 'local all all peer\nhost all all 127.0.0.1/32 md5\n');
  await startSource(move);
  await ask(move.from, 'postgres', content);
  return move;
}

const rowsSql = `SELECT count(*), md5(string_agg(vms::text, ',' ORDER BY id)), (SELECT last_value FROM vms_id_seq) FROM vms;
SELECT word = 'größer' FROM "it's \\! :odd";
SELECT indexrelid::regclass, indisvalid FROM pg_index WHERE indrelid = 'vms'::regclass ORDER BY indexrelid::regclass::text COLLATE "C";`;

const rolesSql = `SELECT a.rolname, a.rolcreatedb, a.rolpassword, rolconfig, pg_has_role(a.oid, 'reporting', 'member'), has_table_privilege(a.oid, 'vms', 'SELECT')
FROM pg_authid a JOIN pg_roles r ON r.oid = a.oid WHERE a.rolname IN ('root', 'reporting') ORDER BY 1;`;

const describe = (server: Server): Promise<string> => ask(server, 'vmdb_production', rowsSql + rolesSql);

/** Brings the source, and compares rows, indexes and roles. The region's owner must be able to log in. */
async function expectBrought(move: Move, source: Source, before: string): Promise<readonly string[]> {
  expectEqual(await refusal(move, source), undefined, 'the preflight');
  const done = await bring(move, source);
  await startRegion(move, source);
  expectEqual(await describe(move.to), before, 'the copy');
  const owner = { role: 'cloudforms', password: passwords.owner, database: 'vmdb_production' };
  expectEqual(await asClient(move.to, owner, 'SELECT 1'), '1\n', 'a login');
  expectEqual(await ask(move.to, 'postgres', 'SHOW work_mem; SHOW datestyle'), '9MB\nISO, DMY', 'the settings');
  return done.filter((line) => line.startsWith('SOURCE_'));
}

export async function byDumpOfOldServer(given: Move): Promise<void> {
  const move = await createOldSource(given);
  expectMessages(await inspect(move, dumped(move)), []);
  expectEqual(
    (await listDifferences(move, { source: dumped(move) }))
      .map(describeMessage)
      .filter((one) => one.includes('the setting'))
      .map((one) => /setting (\w+)/.exec(one)?.[1]),
    ['sql_inheritance'],
    'the settings that differ',
  );
  expectMessages((await expectBrought(move, dumped(move), await describe(move.from))).slice(0, 1), [lostSettings]);
}

export async function byUpgradeOfOldData(given: Move): Promise<void> {
  const move = await createOldSource(given);
  const before = await describe(move.from);
  expectMessages(await inspect(move, upgraded(move)), [collationNote]);
  await stopSource(move);
  expectMessages(await inspect(move, upgraded(move)), ['SOURCE_UNREAD: …its server does not run…']);
  expectMessages(await expectBrought(move, upgraded(move), before), [lostSettings]);
  await goBack(move);
  expectEqual(await describe(move.from), before, 'the old data, which start again');
}

export async function byFileOfOldProgram(given: Move): Promise<void> {
  const move = await createOldSource(given);
  const { root, port, bindir } = move.from;
  const source = { dump_file: join(root, 'vmdb.dump') };
  const options = ['-h', root, '-p', String(port), '--format=custom', '-f', source.dump_file];
  await must(asService(`${bindir}/pg_dump`, ...options, 'vmdb_production'));
  expectEqual(await refusal(move, source), undefined, 'the preflight');
  await bring(move, source);
  await startRegion(move, source);
  expectEqual(
    await ask(move.to, 'vmdb_production', rowsSql),
    await ask(move.from, 'vmdb_production', rowsSql),
    'the rows',
  );
}
