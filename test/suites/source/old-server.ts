// What becomes of a running old server and of its logins in a move that copies it once.
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import type { Command } from '../../../bootstrap/engine/goal.ts';
import {
  bring,
  expectEqual,
  startRegion,
  expectMessages,
  listDifferences,
  type Source,
} from '../../harness/bootstrap/goals.ts';
import { asClient, contextOf, drift, describeMessage } from '../../harness/bootstrap/server.ts';
import {
  ask,
  createSource,
  describeContent,
  fromVersion,
  goBack,
  oldData,
  type Move,
} from '../../harness/bootstrap/source.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { passwords } from '../../unit/bootstrap/pretend-hosts.ts';

const describeSource = ({ from }: Move, way: 'clone' | 'dump'): Source => ({
  [way]: { address: '127.0.0.1', port: from.port, user: 'mover', password: { file: 'unused' }, stop: true },
});

async function expectFailure(move: Move, run: Promise<unknown>, pattern: RegExp): Promise<void> {
  const failure = await run.then(() => 'the move has succeeded', String);
  expect(pattern.test(failure), failure);
  expectEqual(existsSync(join(move.to.root, 'main')), false, 'the region has data');
  await ask(move.from, 'vmdb_production', "INSERT INTO vms (name) VALUES ('the old server still works')");
}

export async function stopOldServer(given: Move, way: 'clone' | 'dump'): Promise<void> {
  const move = way === 'clone' ? await fromVersion(given, 17) : given;
  await createSource(move);
  appendFileSync(join(oldData(move), 'pg_hba.conf'), 'host replication mover 127.0.0.1/32 scram-sha-256\n');
  await ask(move.from, 'postgres', 'SELECT pg_reload_conf()');
  const source = describeSource(move, way);
  const client = new pg.Client({
    host: '127.0.0.1',
    port: move.from.port,
    user: 'root',
    password: 'smartvm',
    database: 'vmdb_production',
  });
  await client.connect();
  await expectFailure(move, bring(move, source), /still has clients: root to vmdb_production/).finally(() =>
    client.end(),
  );
  const beforeShutdown =
    (sql: string) =>
    async ({ summary }: Command) =>
      summary.startsWith('shut down') && ask(move.from, 'vmdb_production', sql);
  await expectFailure(
    move,
    bring(move, source, beforeShutdown("UPDATE vms SET name = 'late' WHERE id = 7")),
    /new rows in public.vms/,
  );
  await expectFailure(
    move,
    bring(move, source, beforeShutdown('DELETE FROM vms WHERE id = 8')),
    /differs from the source[^]*public.vms/,
  );
  const before = await describeContent(move.from);
  await bring(move, source, beforeShutdown('ANALYZE vms'));
  await waitUntil(
    'the old server is down',
    () => Promise.resolve(!existsSync(join(oldData(move), 'postmaster.pid'))),
    30,
  );
  await startRegion(move, source);
  expectEqual(await describeContent(move.to), before, 'the copy');
  await goBack(move);
  expectEqual(await describeContent(move.from), before, 'the old server after going back');
}

/** The owner's hash stays too, and no later run of bootstrap wants to change it or a rule. */
export async function carryLoginsByDump(move: Move): Promise<void> {
  await createSource(move);
  appendFileSync(join(oldData(move), 'postgresql.conf'), "timezone = 'Asia/Tokyo'\n");
  writeFileSync(join(oldData(move), 'pg_hba.conf'), 'local all all peer\nhost all all 127.0.0.1/32 md5\n');
  const setUp = `SET password_encryption = md5; ALTER ROLE postgres PASSWORD 'super'; CREATE ROLE zabbix LOGIN PASSWORD 'z';
    CREATE ROLE cloudforms LOGIN PASSWORD '${passwords.owner}'; ALTER DATABASE vmdb_production OWNER TO cloudforms; SELECT pg_reload_conf()`;
  await ask(move.from, 'postgres', setUp);
  const hashesSql = "SELECT rolname, rolpassword FROM pg_authid WHERE rolpassword ~ '^md5' ORDER BY 1";
  const hashes = await ask(move.from, 'postgres', hashesSql);
  const source = describeSource(move, 'dump');
  await bring(move, source, undefined, []);
  await startRegion(move, source);
  expectEqual(await ask(move.to, 'postgres', hashesSql), hashes, 'the stored passwords');
  for (const [role, password] of [
    ['zabbix', 'z'],
    ['postgres', 'super'],
    ['cloudforms', passwords.owner],
  ] as const)
    expectEqual(
      await asClient(move.to, { role, password, database: 'vmdb_production' }, 'SHOW timezone'),
      'Asia/Tokyo\n',
      role,
    );
  expectEqual(await drift(contextOf(move.to, { source }, true)), [], 'a run with --remove-foreign');
  expect(
    readFileSync(join(move.to.root, 'main/pg_hba.conf'), 'utf8').includes('md5 # from the old server'),
    'the rule has no mark',
  );
}

const untidySql = `CREATE UNLOGGED TABLE carts AS SELECT 1 AS n;
SELECT pg_create_physical_replication_slot('barman', true);
CREATE FUNCTION own() RETURNS void LANGUAGE C AS '$libdir/pg_trgm', 'set_limit';
UPDATE pg_proc SET probin = '$libdir/only_there' WHERE proname = 'own';
CREATE TEXT SEARCH DICTIONARY jargon (TEMPLATE = simple, STOPWORDS = english);
UPDATE pg_ts_dict SET dictinitoption = $$stopwords = 'only_there'$$ WHERE dictname = 'jargon';
ALTER ROLE reader PASSWORD 'r'`;

/** The last two differences show only in the copy. The old server must still run then. */
export async function nameWhatCannotMove(given: Move): Promise<void> {
  const move = await fromVersion(given, 17);
  await createSource(move);
  const rules = 'host replication mover 127.0.0.1/32 scram-sha-256\nhost all all nowhere.invalid md5\n';
  appendFileSync(join(oldData(move), 'pg_hba.conf'), rules);
  await ask(move.from, 'vmdb_production', `${untidySql}; SELECT pg_reload_conf()`);
  const source = describeSource(move, 'clone');
  const before = (await listDifferences(move, { source })).map(describeMessage);
  expectMessages(before, [
    'SOURCE_DIFFERS: the database vmdb_production belongs to root today, and to cloudforms in the region…',
    'SOURCE_DIFFERS: the rule "host all all nowhere.invalid md5" has a name that a node cannot resolve…',
    'SOURCE_DIFFERS: a region keeps no rows of unlogged tables…ALTER TABLE public.carts SET LOGGED…',
    'SOURCE_DIFFERS: the region does not get the replication slot barman…',
  ]);
  const accepted = before.flatMap((one) => /--accept (\S+)/.exec(one)?.[1] ?? []);
  const late = /differ from the old server.n[^\\]*dictionary public.jargon[^]*library .libdir.only_there/;
  await expectFailure(move, bring(move, source, undefined, accepted), late);
}
