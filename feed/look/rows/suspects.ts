// Finds the keys whose rows differ at first sight. Such a row may only be on its way to the global database.
import * as z from 'zod';
import { formatBlockChecksumsSql, formatKeyChecksumsSql, type Depth } from '../../rules/rows/checksum-sql.ts';
import { listDifferentBlocks } from '../../rules/rows/comparison.ts';
import type { Side, TablePair } from '../../rules/rows/table-pair.ts';
import type { ComparedFeed } from '../comparison.ts';
import { parseRows, streamRows } from './cursor.ts';

const keysPerFetch = 5000;
/** A batch is in memory many times: as the parameter of each query, and in each answer. */
const maxBatch = { keys: 10_000, characters: 8_000_000 };

const blockSchema = z.object({ block: z.int(), checksum: z.string() });
const keySchema = z.object({ key: z.string(), checksum: z.string() });
type KeyChecksum = z.infer<typeof keySchema>;
type KeyStream = AsyncGenerator<KeyChecksum, undefined>;

/** Yields the keys in batches. Each table is read once if all blocks are equal, and twice otherwise. */
export async function* findSuspects(
  feed: ComparedFeed,
  pair: TablePair,
  depth: Depth,
): AsyncGenerator<readonly string[]> {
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
    const [inRegion, inGlobal] = [getChecksum(here, key), getChecksum(there, key)];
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
