// cfha backup restore-table keeps the meaning of each definition, or leaves it out, and prints the SQL that adds it.
import assert from 'node:assert/strict';
import { expectJob } from '../../../harness/backup/servers.ts';
import { dumpDatabase } from '../../../harness/backup/table.ts';
import type { ProductionCase, Stage } from '../../../harness/production/stage.ts';
import { openScene } from './scene.ts';

function expectLines(lines: readonly string[], patterns: readonly RegExp[]): void {
  assert.equal(lines.length, patterns.length, lines.join('\n'));
  for (const pattern of patterns) assert.match(lines.join('\n'), pattern);
}

const caseBlindTable = `create extension citext; create role reader;
  create table notes (author citext check (nullif(author, 'EVE') is not null), is_new bool default ('a'::citext is distinct from 'A'),
    is_other bool generated always as (author is distinct from 'EVE') stored);
  create index by_author on notes ((case author when 'BOB' then 1 end));
  alter table notes enable row level security; grant select on notes to reader;
  create policy hide on notes using (author is distinct from 'BOB'); insert into notes values ('bob'), ('ann');`;

async function keepOperators(stage: Stage): Promise<void> {
  const { primary, run, restore } = await openScene(stage);
  await run(caseBlindTable);
  const before = await dumpDatabase(primary);
  await run('drop table notes');
  assert.deepEqual((await restore('notes', '--as=notes')).omitted, []);
  assert.equal(await dumpDatabase(primary), before);
  // Another role's overload keeps the schema off the search path, so each expression gets the operator of text.
  await run(
    "create function lower(int) returns int language sql as 'select 1'; alter function lower(int) owner to reader",
  );
  const { omitted, omitted_sql } = await restore('notes');
  expectLines(omitted, [
    /generated column is_other/,
    /default.*read back/,
    /constraint.*read back/,
    /index.*read back/,
    /policies.*read back/,
  ]);
  const read = 'set role reader; select author from notes_restored';
  assert.equal(await run(read), '');
  await run(`set search_path = ''; ${omitted_sql.join('\n')}`);
  assert.equal(await run(read), 'ann');
}

/**
 * From PostgreSQL 17 on, an index is always built with an empty search path. The checks on `state` and `n` are printed
 * in another way each time.
 */
const formatLocalTable = (major: number): string => String.raw`create schema "Tools";
  alter database postgres set search_path = public, "Tools"; alter database postgres set timezone = 'Asia/Tokyo';
  \connect postgres
  create function "Tools".half(int) returns int immutable language sql as 'select $1 / 2';
  create function quarter(int) returns int immutable language sql as 'select half(half($1))';
  create domain small as int check (quarter(value) < 9);
  create table visits (n small check (n between 1 and 9 and n <> 5), at timestamptz, day date, check (at::date = day),
    state varchar(9) check (state in ('open', 'closed'))) partition by list (n);
  create table visits_rest (state varchar(9), day date, at timestamptz, n small);
  alter table visits_rest add constraint visits_check check (at::date = day),
    add constraint visits_n_check check (n between 1 and 9 and n <> 5), add constraint visits_state_check check (state in ('open', 'closed'));
  alter table visits attach partition visits_rest default;
  create index on visits (${major < 17 ? 'quarter(n)' : 'n'}) where state in ('open', 'new');
  insert into visits values (4, '2020-01-02 01:00', '2020-01-02', 'open'); drop table visits`;

async function useOwnSettings(stage: Stage): Promise<void> {
  const { run, restore } = await openScene(stage);
  await run(formatLocalTable(stage.major));
  const { omitted, warnings } = await restore('visits');
  assert.deepEqual([...omitted, ...warnings], []);
  assert.equal(await run('table visits_restored_rest'), 'open|2020-01-02|2020-01-02 01:00:00+09|4');
}

const replacedObjects = `create role clerk; create type address as (city text, zip text); create type grade as enum ('low', 'high');
  create type mood as enum ('calm'); create domain positive as int; create domain amount as int; create collation sorting from "C";
  create function is_open(int) returns bool language sql as 'select false'; create table members (n int);
  create table people (home address, homes address[], grade grade, mood mood, age positive, owed amount, name text collate sorting) partition by list (mood);
  create table people_rest partition of people default;
  insert into people values ('(Bonn,53111)', array['(Bonn,53111)'::address], 'low', 'calm', -1, 5, 'a');
  alter domain positive add check (value > 0) not valid;
  create policy by_mood on people_rest using (mood = 'calm');
  create policy by_all on people to clerk using (grade > 'low' and is_open(1) and name > 'a' and exists (table members));
  drop table people; drop type address, grade, amount; drop collation sorting;
  create type address as (zip text, city text); create type grade as enum ('high', 'low'); alter type mood add value 'wild' before 'calm';
  create domain amount as text; create collation sorting from "POSIX";
  create or replace function is_open(int) returns bool language sql as 'select true';
  alter table members rename to former; create table members (n int); alter role clerk rename to retired; create role clerk`;

async function compareObjects(stage: Stage): Promise<void> {
  const { run, restore } = await openScene(stage);
  await run(replacedObjects);
  const { omitted, warnings } = await restore('people');
  expectLines(omitted, [
    /home, which is now text: .* was \(city text, zip text\)/,
    /homes, which is now text/,
    /age, which is now integer/,
    /owed, which is now integer/,
    /policies of people_restored:/,
  ]);
  const ofPolicy = [
    /public.grade had the labels low, high/,
    /function public.is_open/,
    /collation public.sorting/,
    /table public.members/,
    /role clerk/,
  ];
  expectLines(warnings, [/type public.address/, /type public.amount/, ...ofPolicy]);
  for (const cause of ofPolicy) assert.match(omitted.at(-1) ?? '', cause);
  assert.equal(await run('select polname from pg_policy'), 'by_mood');
  assert.equal(await run('select pg_typeof(grade), pg_typeof(mood), age from people_restored_rest'), 'grade|mood|-1');
}

const lostObjects = `create role clerk; create type state as enum ('open'); create collation sorting from "C";
  create function twice(int) returns int immutable language sql as 'select 2 * $1';`;

const formatTiedTable = (major: number): string => String.raw`create role app; ${lostObjects}
  create schema "it's"; grant usage on schema "it's" to app; set search_path = "it's", public;
  create table public.base (); create table public.customers (id int primary key);
  create table orders (id serial primary key, customer int references customers, parent int references orders, state state default 'open',
    note text collate sorting check (twice(id) > 0 and note <> E'\t\r$$\\''')) inherits (base);
  alter table orders alter parent set default twice(currval('orders_id_seq')::int) / 2;
  insert into orders (note) values ('a'); create index doubled on orders (twice(id)); comment on index doubled is 'fast';
  select setval('orders_id_seq', 5); grant select on orders to app, clerk; create policy few on orders using (twice(id) < 9);
  create table public.items (id int references orders); create policy ordered on items using (id in (select id from orders));
  create trigger quiet before update on orders for each row execute function suppress_redundant_updates_trigger();
  alter table orders disable trigger quiet; create rule kept as on delete to orders do instead nothing;
  create view recent with (security_barrier) as select id from orders; alter view recent owner to app; grant select on recent to clerk;
  grant update (id) on recent to clerk; comment on view recent is 'new'; alter view recent alter id set default 1;
  alter table items alter id set default nextval('orders_id_seq');
  create materialized view counted as select count(*) from recent; create index on counted (count);
  create function total(orders) returns int language sql as 'select 1'; revoke all on function total from public;
  create statistics pairs on id, customer from orders;
  create publication news for table orders ${major < 15 ? '' : '(id, customer) where (id > 0)'}`;

async function pasteOmissions(stage: Stage): Promise<void> {
  const { primary, run, restore } = await openScene(stage);
  await run(formatTiedTable(stage.major));
  const before = await dumpDatabase(primary);
  const table = `"it's".orders`;
  await run((await restore(table, '--to=latest', '--as=beside.copy')).omitted_sql.join('\n'));
  assert.equal(
    await run("select count(*) from pg_constraint where conrelid = 'beside.copy'::regclass and contype = 'f'"),
    '2',
  );
  await run(
    `drop schema beside, "it's" cascade; drop role clerk; drop type state; drop collation sorting; drop function twice`,
  );
  const output = await expectJob(stage, primary, { run: `backup restore-table ${table} --as=${table}`, code: 3 });
  await run(lostObjects + output.slice(output.indexOf('\n-- ')));
  assert.equal(await dumpDatabase(primary), before);
}

async function pasteHierarchies(stage: Stage): Promise<void> {
  const { primary, run, restore } = await openScene(stage);
  await run(`${lostObjects} create table "Split" (n int) partition by list (twice(n)); create table two partition of "Split" for values in (2);
    create table child () inherits (rows); insert into "Split" values (1); insert into child values (7);
    drop table "Split", rows cascade; alter function twice rename to away`);
  const { omitted_sql } = await restore('"Split"');
  await run(`alter function away rename to twice; ${omitted_sql.join('\n')}`);
  assert.equal(await run('select tableoid::regclass, n from "partitioned_Split_restored"'), '"Split_restored_two"|1');
  await expectJob(stage, primary, {
    run: 'backup restore-table rows --as=rows',
    code: 3,
    says: /0 rows .* without the rows of its child tables/,
  });
  await run((await restore('child')).omitted_sql.join('\n'));
  assert.equal(await run('table rows'), '7');
}

async function nameRareLosses(stage: Stage): Promise<void> {
  const { run, restore } = await openScene(stage);
  await run(`create table split (id int generated always as identity, twice int) partition by list (id); alter sequence split_id_seq set unlogged;
    create table split_rest (id int not null, twice int generated always as (2 * id) stored); alter table split attach partition split_rest default;
    create trigger quiet before update on split for each row execute function suppress_redundant_updates_trigger();
    alter table split_rest disable trigger quiet; create table audit (former split);
    insert into split select from generate_series(1, 7); drop table split cascade`);
  const { omitted, omitted_sql } = await restore('split', '--as=split');
  expectLines(omitted, [
    /trigger quiet:/,
    /state of the trigger/,
    /unlogged sequence/,
    /generated column.*twice/,
    /audit.former/,
  ]);
  await run(omitted_sql.join('\n'));
  assert.equal(await run("select nextval('split_id_seq'), min(tgenabled::text) from pg_trigger"), '8|D');
}

export const tableDefinitionCases: readonly ProductionCase[] = [
  { name: 'restore-table: an expression keeps its operators, or is taken back', level: 'full', play: keepOperators },
  {
    name: 'restore-table: a definition may need the database’s search path and time zone',
    level: 'full',
    play: useOwnSettings,
  },
  {
    name: 'restore-table: replaced types, functions, collations, tables and roles are named',
    level: 'full',
    play: compareObjects,
  },
  { name: 'restore-table: after the printed SQL, pg_dump finds no difference', play: pasteOmissions },
  {
    name: 'restore-table: an unlogged sequence continues, and what one partition had is named',
    versions: [15],
    play: nameRareLosses,
  },
  {
    name: 'restore-table: the printed SQL brings partitions and inheritance back',
    level: 'full',
    play: pasteHierarchies,
  },
];
