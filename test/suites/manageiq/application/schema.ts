// A small schema with each shape that ManageIQ's schema has, written for these tests.

/** The first ID of a region's range. */
export const firstId = (region: number): bigint => BigInt(region) * 1_000_000_000_000n;

/** The tables of this schema that ManageIQ does not publish. */
export const excludedTables = ['schema_migrations', 'miq_queue', 'binary_blob_parts', 'metrics_base', 'metrics_00'];

/**
 * Returns a view of a parent table. A trigger puts each new row into the child that the SQL expression `suffix` names.
 */
function routedView(view: string, suffix: string): string {
  return `create view ${view} as select * from ${view}_base;
alter view ${view} alter id set default nextval('${view}_base_id_seq');
create function route_${view}() returns trigger language plpgsql as $$ begin
  execute format('insert into %I select ($1).*', '${view}_' || ${suffix}) using new;
  return new;
end $$;
create trigger route instead of insert on ${view} for each row execute function route_${view}();`;
}

export const tablesSql = `
create table schema_migrations (version varchar primary key);
create table schema_migrations_ran (id bigserial primary key, version varchar, created_at timestamp);
create table miq_servers (id bigserial primary key, name varchar, has_disk_library boolean, heartbeat timestamp);
create table vms (id bigserial primary key, name varchar, template boolean, options jsonb, tags text[]);
create table authentications (id bigserial primary key, userid varchar, password varchar);
create table miq_queue (id bigserial primary key, method_name varchar);
create table binary_blob_parts (id bigserial primary key, data bytea);
create table metrics_base (id bigserial primary key, "timestamp" timestamp, cpu float8);
create table metrics_00 (primary key (id)) inherits (metrics_base);
${routedView('metrics', "'00'")}
create table metric_rollups_base (id bigserial primary key, "timestamp" timestamp, cpu float8);
create table metric_rollups_01 (primary key (id)) inherits (metric_rollups_base);
create table metric_rollups_02 (primary key (id)) inherits (metric_rollups_base);
${routedView('metric_rollups', `to_char(new."timestamp", 'MM')`)}`;

/** Moves each unused sequence into the region's range, as ManageIQ does when it creates a table. */
export const sequencesSql = (region: number): string =>
  `select setval(format('%I.%I', schemaname, sequencename), ${firstId(region) + 1n}, false)
 from pg_sequences where last_value is null`;

export const rowsSql = `
insert into miq_servers (name, has_disk_library) values ('evm1', true), ('evm2', false);
insert into vms (name, template, options, tags)
 select 'vm ' || n, n % 5 = 0, jsonb_build_object('cpus', n), array['a', n::text] from generate_series(1, 20) n;
insert into authentications (userid, password) values ('admin', 'v2:{sealed}');
insert into miq_queue (method_name) values ('refresh');
insert into binary_blob_parts (data) values ('report');
insert into metrics ("timestamp", cpu) values ('2026-01-01', 0.5);
insert into metric_rollups ("timestamp", cpu) select date '2026-01-27' + n, n / 3.0 from generate_series(0, 9) n`;
