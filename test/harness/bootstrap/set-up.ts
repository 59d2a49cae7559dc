/**
 * What ManageIQ does when its console creates a region: `evm:db:reset` drops and creates the database through
 * `postgres`, and then migrates it. https://github.com/ManageIQ/manageiq/blob/master/lib/tasks/evm_dba.rake
 */
export const setUp: readonly (readonly [database: 'postgres' | 'vmdb_production', sql: string])[] = [
  ['vmdb_production', 'SELECT 1'],
  ['postgres', 'DROP DATABASE IF EXISTS vmdb_production'],
  ['postgres', "CREATE DATABASE vmdb_production ENCODING = 'utf8'"],
  ['vmdb_production', 'CREATE EXTENSION IF NOT EXISTS plpgsql'],
  ['vmdb_production', 'CREATE TABLE schema_migrations (version varchar PRIMARY KEY)'],
  ['vmdb_production', 'CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$'],
  ['vmdb_production', 'CREATE TRIGGER t BEFORE INSERT ON schema_migrations FOR EACH ROW EXECUTE FUNCTION f()'],
  ['vmdb_production', "INSERT INTO schema_migrations VALUES ('1')"],
];
