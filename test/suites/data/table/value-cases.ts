// cfha backup restore-table copies large values exactly, and within a few times their size.
import assert from 'node:assert/strict';
import { measurePeakMegabytes } from '../../../harness/backup/memory.ts';
import type { ProductionCase, Stage } from '../../../harness/production/stage.ts';
import { openScene } from './scene.ts';

/**
 * Pieces end within characters and at the very end of values. The rows need several inserts. Some columns are named
 * like cfha's own.
 */
const mixedTable = String.raw`create type pair as (a int, b text); create domain filled as bytea not null;
  create table mixed (tuple int, stored text, bytes filled, field jsonb, pair pair, list int[], flag bool, padded char(4), bits bit(3), place inet,
    c0 text, size int generated always as (length(bytes)) stored);
  insert into mixed select n, case when n % 3 = 0 then repeat('表"\', 30000 * n) when n % 3 = 1 then '' end, repeat('x', 262144 * (n % 4))::bytea,
    case n when 8 then (select jsonb_agg(md5(m::text)) from generate_series(1, 9000) m) else 'null' end,
    case when n % 2 = 0 then row(null, null)::pair end, '[0:1]={1,null}', true, 'a', '101', '10.0.0.1' from generate_series(1, 24) n;`;

async function copyLargeValues(stage: Stage): Promise<void> {
  const { run, restore } = await openScene(stage);
  const digest = 'select md5(mixed::text) from mixed order by tuple;';
  const before = await run(`${mixedTable} ${digest} drop table mixed`);
  assert.deepEqual((await restore('mixed', '--as=mixed')).omitted, []);
  assert.equal(await run(digest), before);
  const megabytes = 64;
  await run(`create table blob as select convert_to(repeat('x', ${megabytes} << 20), 'UTF8'); drop table blob`);
  const peak = await measurePeakMegabytes(() => restore('blob'));
  assert(peak < 12 * megabytes, `a value of ${megabytes} MB has needed ${peak} MB`);
}

export const tableValueCases: readonly ProductionCase[] = [
  { name: 'restore-table: large values arrive unchanged, with little memory', level: 'full', play: copyLargeValues },
];
