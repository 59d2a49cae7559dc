// cfha backup restore-table delivers the wanted table, or lists the candidates. The number of rows tells the tables
// apart.
import assert from 'node:assert/strict';
import { parseChoices } from '../../../harness/backup/table.ts';
import type { ProductionCase, Stage } from '../../../harness/production/stage.ts';
import { openScene } from './scene.ts';

const create = (table: string, rows: number): string =>
  `create table ${table} as select generate_series(1, ${rows}) n;`;

async function swapDatabases(stage: Stage): Promise<void> {
  const { run, listChoices, restore } = await openScene(stage);
  const lsn = await run(String.raw`create database shop; create database next;
    \connect shop
    ${create('orders', 10)}
    \connect next
    ${create('orders', 9)} ${create('drafts', 1)} drop table drafts;
    \connect postgres
    alter database shop allow_connections false; select pg_current_wal_insert_lsn();
    alter database shop rename to former; alter database next rename to shop; drop database former`);
  const words = ['orders', '--to', lsn];
  const [named = [], present = []] = await listChoices(/is ambiguous/, ...words);
  const [first, second] = [await restore(...words, ...named), await restore(...words, ...present, '--as=second')];
  assert.deepEqual(
    [first.rows, first.warnings],
    [10, ['The table’s database was not the one that is called shop now.']],
  );
  assert.deepEqual(
    [second.rows, second.warnings],
    [9, ['At that time, the table was public.orders in the database next.']],
  );
  await listChoices(/drafts in the database next, before its DROP[^]*is ambiguous/, 'drafts');
}

async function swapSchemas(stage: Stage): Promise<void> {
  const { run, listChoices, restore } = await openScene(stage);
  const lsn = await run(`create schema blue; create schema green; ${create('blue.t', 1)} ${create('green.t', 2)}
    select pg_current_wal_insert_lsn(); drop table blue.t;
    alter schema blue rename to spare; alter schema green rename to blue; alter schema spare rename to green;
    create schema early; ${create('early.t', 3)} drop table early.t; alter schema early rename to late;
    create schema again; ${create('again.t', 4)} drop table again.t; ${create('again.t', 5)}
    alter schema again rename to trash; drop schema trash cascade`);
  await listChoices(/blue.t in .*\n.*green.t in [^]*is ambiguous/, 'blue.t', '--to', lsn);
  await listChoices(/blue.t .* before its DROP[^]*is ambiguous/, 'green.t');
  const { rows, warnings } = await restore('late.t');
  assert.deepEqual([rows, warnings], [3, ['At that time, the table was early.t in the database postgres.']]);
  const [last = []] = await listChoices(/later dropped under another name/, 'again.t');
  assert.equal((await restore('again.t', ...last)).rows, 5);
}

async function renameBeforeDrop(stage: Stage): Promise<void> {
  const { run, listChoices, restore } = await openScene(stage);
  await run(`${create('t', 1)} drop table t; ${create('t', 2)} create index by_n on t (n);
    begin; drop index by_n; alter table t rename to later; commit; insert into later values (3); drop table later;
    ${create('old', 1)} drop table old; ${create('new', 2)} begin; alter table new rename to old; drop table old; commit`);
  const counts = [];
  for (const [n, choice] of (await listChoices(/later dropped under another name/, 't')).entries())
    counts.push((await restore('t', ...choice, `--as=t${n}`)).rows);
  assert.deepEqual(counts, [3, 2, 1]);
  await listChoices(/public.new .* before its DROP[^]*may have renamed a table to public.old/, 'old');
}

async function emptyBeforeDrop(stage: Stage): Promise<void> {
  const { run, listChoices, restore } = await openScene(stage);
  await run(String.raw`${create('events', 10)}
    begin; drop table events; create table events (n int) partition by hash (n); commit;
    select format('create table events_%s partition of events for values with (modulus 8, remainder %1$s)', generate_series(0, 7)) \gexec
    insert into events select generate_series(1, 100);
    select format('drop table events_%s', generate_series(0, 7)) \gexec
    drop table events; ${create('emptied', 3)} drop table emptied;
    create table emptied (n int) partition by list (n); create table rest partition of emptied default;
    insert into emptied select generate_series(1, 7); truncate emptied; drop table emptied`);
  const beforeScript = (await listChoices(/had no partitions left/, 'events')).at(-2) ?? [];
  assert.equal((await restore('events', ...beforeScript)).rows, 100);
  const { rows, warnings } = await restore('emptied');
  assert.equal(rows, 0);
  const [beforeTruncate = [], namesake = []] = parseChoices(warnings.join('\n'));
  assert.equal((await restore('emptied', ...beforeTruncate, '--as=filled')).rows, 7);
  assert.equal((await restore('emptied', ...namesake, '--as=older')).rows, 3);
}

export const tableIdentityCases: readonly ProductionCase[] = [
  {
    name: 'restore-table: after a swap of databases, each candidate can be chosen',
    level: 'full',
    play: swapDatabases,
  },
  {
    name: 'restore-table: a renamed schema is followed, and a swapped one is refused',
    level: 'full',
    play: swapSchemas,
  },
  { name: 'restore-table: a renaming is not taken for the DROP', level: 'full', play: renameBeforeDrop },
  {
    name: 'restore-table: a table that was emptied before its DROP offers the earlier state',
    level: 'full',
    play: emptyBeforeDrop,
  },
];
