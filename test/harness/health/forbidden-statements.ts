// What the role of `cfha serve` must not be able to do.

/** Statements that the server refuses to this role. */
export const notAllowed: readonly string[] = [
  'create schema mine',
  'create table cfha_health.mine (x int)',
  `create function cfha_health.prove_write(int) returns int language sql as 'select 1'`,
  `alter function cfha_health.prove_write() reset all`,
  `select pg_read_file('postgresql.conf')`,
  `select pg_terminate_backend(pid) from pg_stat_activity where usename = 'postgres'`,
  `copy (select 1) to program 'true'`,
  'create role other',
  'alter role cfha_health superuser',
  'set role cfha_health_owner',
  'checkpoint',
  'select pg_switch_wal()',
  `select rolpassword from pg_authid`,
];
