// Finds the rows in which a global table differs from a region's table, one batch at a time.
import * as z from 'zod';
import {
  formatRowStatesSql,
  formatBlockChecksumsSql,
  formatKeyChecksumsSql,
  type Depth,
} from '../../rules/rows/checksum-sql.ts';
import {
  compareRows,
  confirmDifferences,
  type Difference,
  type RowReadings,
  type RowStates,
  listDifferentBlocks,
} from '../../rules/rows/comparison.ts';
import type { Side, TablePair } from '../../rules/rows/table-pair.ts';
import { waitForFeedCatchUp, type ComparedFeed } from '../comparison.ts';
import { parseRows, streamRows } from './cursor.ts';

export type ComparedBatch = Readonly<{
  differences: readonly Difference[];
  /** Rows that were read repeatedly, but were never equal and never differed twice in the same way. */
  open: readonly Difference[];
  /** False if it is not even certain that the global database has each row. */
  isSettled: boolean;
}>;

const keysPerFetch = 5000;
/** A batch is in memory many times: as the parameter of each query, and in each answer. */
const maxBatch = { keys: 10_000, characters: 8_000_000 };

const blockSchema = z.object({ block: z.int(), checksum: z.string() });
const keySchema = z.object({ key: z.string(), checksum: z.string() });
type KeyChecksum = z.infer<typeof keySchema>;
type KeyStream = AsyncGenerator<KeyChecksum, undefined>;

/**
 * Finds the keys whose rows differ at first sight. Such a row may only be on its way to the global database. Yields the
 * keys in batches. Each table is read once if all blocks are equal, and twice otherwise.
 */
async function* findSuspects(feed: ComparedFeed, pair: TablePair, depth: Depth): AsyncGenerator<readonly string[]> {
  const readBlocks = async (side: Side): Promise<ReadonlyMap<number, string>> => {
    const rows = parseRows(await feed[side].query(formatBlockChecksumsSql(pair, side, depth)), blockSchema);
    return new Map(rows.map(({ block, checksum }) => [block, checksum]));
  };
  const blocks = listDifferentBlocks(...(await Promise.all([readBlocks('region'), readBlocks('global')])));
  if (blocks.length === 0) return;
  const readKeys = (side: Side): KeyStream =>
    streamRows(feed[side], {
      sql: formatKeyChecksumsSql(pair, side, depth),
      values: [blocks],
      schema: keySchema,
      rowsPerFetch: keysPerFetch,
    });
  const batch: string[] = [];
  let characters = 0;
  for await (const key of mergeKeys(readKeys('region'), readKeys('global'))) {
    batch.push(key);
    characters += key.length;
    if (batch.length < maxBatch.keys && characters < maxBatch.characters) continue;
    yield batch.splice(0);
    characters = 0;
  }
  if (batch.length > 0) yield batch;
}

/** Yields each key that the two ordered streams do not have with the same checksum. */
async function* mergeKeys(region: KeyStream, global: KeyStream): AsyncGenerator<string> {
  let [{ value: here }, { value: there }] = await Promise.all([region.next(), global.next()]);
  for (let key = findFirstKey(here, there); key !== undefined; key = findFirstKey(here, there)) {
    const inRegion = getChecksum(here, key);
    const inGlobal = getChecksum(there, key);
    if (inRegion !== inGlobal) yield key;
    if (inRegion !== undefined) here = (await region.next()).value;
    if (inGlobal !== undefined) there = (await global.next()).value;
  }
}

const getChecksum = (row: KeyChecksum | undefined, key: string): string | undefined =>
  row?.key === key ? row.checksum : undefined;

function findFirstKey(one?: KeyChecksum, other?: KeyChecksum): string | undefined {
  if (one === undefined || other === undefined) return (one ?? other)?.key;
  return one.key === other.key || Buffer.from(one.key).compare(Buffer.from(other.key)) < 0 ? one.key : other.key;
}

/** Compares a table while its feed runs. */
export async function* compareTable(feed: ComparedFeed, pair: TablePair): AsyncGenerator<ComparedBatch> {
  for await (const keys of findSuspects(feed, pair, 'values')) yield await settleSuspects(feed, pair, keys);
}

/**
 * Finds the rows that only the global database has, without waiting for the feed. The region is read last, so a new row
 * cannot look extra. While the feed runs, the result includes rows whose deletion is not replicated yet.
 */
export async function* findExtraRows(feed: ComparedFeed, pair: TablePair): AsyncGenerator<ComparedBatch> {
  const read = createReader(feed, pair);
  for await (const keys of findSuspects(feed, pair, 'keys')) {
    const global = await read('global', keys);
    const region = await read('region', [...global.keys()]);
    const { differences } = compareRows(keys, { before: region, global, after: region });
    yield { differences: differences.filter(({ surplus }) => surplus > 0), open: [], isSettled: true };
  }
}

const maxRounds = 10;

/**
 * Reads rows until each has been equal once or has differed twice in the same way. Some rows, such as those with a
 * heartbeat timestamp, change during every reading. For those the comparison proves only that the global database has
 * them.
 */
async function settleSuspects(
  feed: ComparedFeed,
  pair: TablePair,
  suspects: readonly string[],
): Promise<ComparedBatch> {
  const read = createReader(feed, pair);
  const confirmed = new Map<string, Difference>();
  const earlier: Difference[] = [];
  let keys = suspects;
  let hasLostTrack = false;
  for (let round = 1; ; round++) {
    const before = await read('region', keys);
    await waitForFeedCatchUp(feed);
    const readings = { before, global: await read('global', keys), after: await read('region', keys) };
    const { differences, changing } = compareRows(keys, readings);
    for (const one of confirmDifferences(earlier, differences)) confirmed.set(one.key, one);
    earlier.push(...differences);
    hasLostTrack ||= losesTrack(pair, keys, readings);
    const unconfirmed = differences.filter(({ key }) => !confirmed.has(key));
    const open = [...changing, ...unconfirmed];
    keys = open.map(({ key }) => key);
    if (open.length > 0 && round < maxRounds) continue;
    const isSettled = !hasLostTrack && unconfirmed.length === 0 && keys.every((key) => readings.global.has(key));
    return { differences: [...confirmed.values()], open, isSettled };
  }
}

/**
 * In a table without a key, a row that is gone on both sides may have been updated. The updated row may still be
 * missing.
 */
function losesTrack(pair: TablePair, keys: readonly string[], { global, after }: RowReadings): boolean {
  return pair.key.length === 0 && keys.some((key) => !global.has(key) && !after.has(key));
}

const stateSchema = z.object({
  key: z.string(),
  checksum: z.string(),
  version: z.string(),
  count: z.int(),
  bytes: z.int(),
  label: z.string(),
  isOwn: z.boolean(),
});

function createReader(feed: ComparedFeed, pair: TablePair) {
  return async (side: Side, keys: readonly string[]): Promise<RowStates> => {
    const rows = parseRows(await feed[side].query(formatRowStatesSql(pair, side), [keys]), stateSchema);
    return new Map(rows.map((row) => [row.key, row]));
  };
}
