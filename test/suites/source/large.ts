// A database of 10 GB, brought both ways. The test needs about 35 GB in /var/tmp.
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  bring,
  dumped,
  expectEqual,
  refusal,
  startRegion,
  upgraded,
  type Source,
} from '../../harness/bootstrap/goals.ts';
import { end } from '../../harness/bootstrap/server.ts';
import { ask, createSource, describeContent, stopSource, type Move } from '../../harness/bootstrap/source.ts';
import { say } from '../../harness/suite/case.ts';
import { interrupt } from './interruptions.ts';

const tables = ['metrics_1', 'metrics_2', 'metrics_3', 'metrics_4'];

/** Creates the large tables. Seven rows fill a page, so each table has 2.5 GB. */
export const largeTablesSql = tables
  .map(
    (table) =>
      `CREATE TABLE ${table} AS SELECT id, repeat(md5('${table}' || id), 33) AS body FROM generate_series(1, 2300000) id;
       ALTER TABLE ${table} ADD PRIMARY KEY (id);`,
  )
  .join('\n');
export const isLargeSql = "SELECT pg_database_size(current_database()) > pg_size_bytes('10 GB')";
export const checksumsSql = tables
  .map((table) => `SELECT count(*), sum(hashtextextended(body, id)) FROM ${table};`)
  .join('\n');

async function growSource({ from }: Move): Promise<void> {
  await ask(from, 'vmdb_production', largeTablesSql);
  expectEqual(await ask(from, 'vmdb_production', isLargeSql), 't', 'the source has 10 GB');
}

async function describeLargeContent(server: Move['from']): Promise<readonly string[]> {
  return [...(await describeContent(server)), await ask(server, 'vmdb_production', checksumsSql)];
}

/** Returns the content of the region, and prints how long the run took. */
async function bringTimed(move: Move, source: Source): Promise<readonly string[]> {
  expectEqual(await refusal(move, source), undefined, 'the preflight');
  const startMs = performance.now();
  await bring(move, source);
  say(`10 GB by ${Object.keys(source).join()}: ${Math.round((performance.now() - startMs) / 1000)} s`);
  await startRegion(move, source);
  return describeLargeContent(move.to);
}

export async function bringLargeDatabase(move: Move): Promise<void> {
  await createSource(move);
  await growSource(move);
  const before = await describeLargeContent(move.from);
  await interrupt(move, dumped(move), { at: /copy the databases/, file: 'cfha-dump/dump/toc.dat' });
  expectEqual(await bringTimed(move, dumped(move)), before, 'the restored dump');
  await end(move.to);
  await rm(join(move.to.root, 'main'), { recursive: true, force: true });
  await stopSource(move);
  await interrupt(move, upgraded(move), { at: /^copy /, file: 'cfha-source/base' });
  expectEqual(await bringTimed(move, upgraded(move)), before, 'the upgraded data');
}
