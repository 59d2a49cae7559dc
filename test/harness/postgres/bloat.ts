// A bloated index whose rebuild can be held up.

export const invalidSql = "select string_agg(indexrelid::regclass::text, ' ') from pg_index where not indisvalid";

/** A rebuild of the index waits while the sequence `brake` is at 2. */
export const bloatSql = `create sequence brake;
 create function braked(n int) returns int immutable language plpgsql as
 'begin while n = 10 and (select last_value from public.brake) = 2 loop perform pg_sleep(0.05); end loop; return n; end';
 create table queue (id int); create index "queue; x" on queue (braked(id)); insert into queue select generate_series(1, 20000);
 delete from queue where id % 10 > 0`;
