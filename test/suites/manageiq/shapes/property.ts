// Draws schemas and values, damages their copy, and lets verify and repair restore it. The judge is the output of COPY.
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { mustFeed, runFeed } from '../../../harness/feed/command.ts';
import type { World } from '../../../harness/feed/servers.ts';
import { must, port, sql, untilTrue, type Instance } from '../../../harness/postgres/instance.ts';
import { say, type Case } from '../../../harness/suite/case.ts';
import { deploy, runAsOwner, type Deployment } from '../application/deployment.ts';
import { firstId } from '../application/schema.ts';
import {
  drawnTables,
  formatColumns,
  formatCreation,
  formatDamage,
  formatRows,
  listStores,
  type DrawnTable,
} from './drawn-table.ts';
import { stateRegionRows } from './region-rows.ts';
import { customTypesSql } from './values.ts';

/** Returns the sorted rows of all tables. Each line begins with the name of the table that stores the row. */
async function dump({ rig, folder }: Instance, tables: readonly DrawnTable[]): Promise<readonly string[]> {
  const copies = tables.flatMap((table) => [
    '-c',
    `copy (select tableoid::regclass, ${formatColumns(table)} from ${table.name}) to stdout`,
  ]);
  const out = await must(rig, ['psql', '-Xq', '-v', 'ON_ERROR_STOP=1', '-h', folder, '-p', String(port), ...copies]);
  return out.split('\n').slice(0, -1).toSorted();
}

async function deployTables(world: World, tables: readonly DrawnTable[]): Promise<Deployment> {
  const feed = await deploy(world, { numbers: [10, 20], tables: customTypesSql, rows: '' });
  for (const database of [feed.global, ...feed.regions])
    for (const table of tables)
      await runAsOwner(
        database,
        `${formatCreation(table, database === feed.global)}; ${formatRows(table, database.number)}`,
      );
  await sql(
    feed.region,
    "alter role cloudforms set timezone = 'Asia/Kathmandu'; alter role cloudforms set array_nulls = off",
  );
  const withoutId = tables.filter(({ identity }) => identity !== 'id');
  stateRegionRows(feed, (region) =>
    Object.fromEntries(withoutId.map(({ name }) => [name, `mark / ${firstId(1)} = ${region}`])),
  );
  return feed;
}

async function listReportedTables(feed: Deployment): Promise<ReadonlySet<string>> {
  const { code, out, err } = await runFeed(feed, 'verify', '--json');
  assert.equal(code, out.includes('"difference"') ? 3 : 0, out + err);
  const events = out
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { event: string; table: string });
  return new Set(events.filter(({ event }) => event === 'difference').map(({ table }) => table));
}

async function restoreDrawnTables(world: World, count: number, seed: number): Promise<void> {
  say(`     ${count} tables, drawn with --seed ${seed}`);
  const tables = (await fc.sample(fc.noBias(drawnTables), { seed, numRuns: count })).map((table, at) => ({
    ...table,
    name: `t${at}`,
  }));
  const feed = await deployTables(world, tables);
  const wanted = (await Promise.all([feed.global, ...feed.regions].map((one) => dump(one, tables)))).flat().toSorted();
  await mustFeed(feed, 'init', '--yes');
  assert.deepEqual(await dump(feed.global, tables), wanted);

  for (const table of tables) await sql(feed.global, formatDamage(table));
  const damaged = await dump(feed.global, tables);
  const select = (lines: readonly string[], store: string): string =>
    lines.filter((line) => line.startsWith(`${store}\t`)).join('\n');
  const differing = tables.flatMap(listStores).filter((store) => select(damaged, store) !== select(wanted, store));
  assert.deepEqual(await listReportedTables(feed), new Set(differing));

  // Region 20 also loses its slot, so that both ways of a repair are played.
  await sql(feed.global, 'alter subscription region_20_subscription disable');
  for (const region of feed.regions.slice(1)) await dropSlot(region);
  await mustFeed(feed, 'repair', '--yes');
  assert.deepEqual(await dump(feed.global, tables), wanted);
  assert.deepEqual(await listReportedTables(feed), new Set());
}

async function dropSlot(region: Instance): Promise<void> {
  await untilTrue(region, 'select not bool_or(active) from pg_replication_slots');
  await sql(region, 'select pg_drop_replication_slot(slot_name) from pg_replication_slots');
}

export const propertyCases: readonly Case<World>[] = [
  {
    level: 'release',
    name: 'F9 verify and repair restore 5 drawn tables exactly',
    play: (world, { seed }) => restoreDrawnTables(world, 5, seed),
  },
  {
    level: 'full',
    name: 'F9 verify and repair restore 60 drawn tables exactly',
    play: (world, { seed }) => restoreDrawnTables(world, 60, seed),
  },
];
