// Lists the problems that maintenance does not repair itself, each with the command for an administrator.
// cfha runs none of these commands, because they abort the work of others or change a schema.
import { quoted } from '../../../lib/host/processes/shell.ts';
import { quoteLiteral } from '../../../lib/postgres/sql/quoting.ts';
import type { AdviceCode } from './advice-codes.ts';
import { matchesTablePatterns, quoteRelation, type TableFacts } from './tasks.ts';

/**
 * A database, transaction or replication slot, with its age. Old transactions and slots hold back VACUUM, and an old
 * database risks wraparound. `name`: the database's name, the backend's PID, the prepared transaction's GID, or the
 * slot's name.
 */
export type AgedObject = {
  readonly kind: 'database' | 'transaction' | 'prepared' | 'slot';
  readonly name: string;
  readonly database: string;
  /** The age: in transactions for a database or a slot, otherwise in seconds. */
  readonly age: number;
};

/** A problem that an administrator must repair. `says` describes the problem, and `todo` has the command. */
export type Advice = { readonly code: AdviceCode; readonly says: string; readonly todo: string };

/** A database in which the bloat could not be measured. */
export type UnreadDatabase = { readonly database: string; readonly why: string };

export const createUnreadAdvice = ({ database, why }: UnreadDatabase): Advice => ({
  code: 'DATABASE_UNREAD',
  says: `the database ${database} gets no maintenance, because it cannot be read: ${why}`,
  todo: `remove the cause, then test as postgres: PGDATABASE=${quoted(database)} psql -c 'select count(*) from pg_class'`,
});

/**
 * The ages above which an object is reported: in transactions for `database` and `slot`, otherwise in seconds.
 * PostgreSQL refuses writes at an age of two billion transactions, and autovacuum usually freezes rows at an age of 200
 * million.
 */
const maxAges = { database: 500_000_000, slot: 10_000_000, transaction: 3600, prepared: 600 } as const;
const blockedVacuumText = 'so VACUUM cannot remove newer dead rows';

/**
 * Returns advice about objects that are too old, and about busy tables (`patterns`) on which autovacuum starts too
 * late.
 */
export function listAdvice(
  aged: readonly AgedObject[],
  tables: readonly TableFacts[],
  patterns: readonly string[],
): readonly Advice[] {
  const slow = tables.filter(
    ({ name, autovacuumShare }) => matchesTablePatterns(name, patterns) && autovacuumShare > 0.05,
  );
  return [
    ...aged.filter(({ kind, age }) => age > maxAges[kind]).map(createAgeAdvice),
    ...slow.map((table): Advice => ({
      code: 'AUTOVACUUM_LATE',
      says: `autovacuum starts too late for the busy table ${table.name}`,
      todo: `in ${table.database}: alter table ${quoteRelation(table)} set (autovacuum_enabled = on, autovacuum_vacuum_scale_factor = 0.02)`,
    })),
  ];
}

function createAgeAdvice({ kind, name, database, age }: AgedObject): Advice {
  const minutes = `${Math.round(age / 60)} minutes`;
  const millions = `${Math.round(age / 1e6)} million transactions`;
  switch (kind) {
    case 'database':
      return {
        code: 'WRAPAROUND_NEAR',
        says: `the database ${name} has unfrozen rows that are ${millions} old; at 2000 million, writes stop`,
        todo: `as postgres: PGDATABASE=${quoted(name)} vacuumdb --freeze --min-xid-age=200000000`,
      };
    case 'transaction':
      return {
        code: 'TRANSACTION_LONG',
        says: `process ${name} in ${database} has had a transaction open for ${minutes}, ${blockedVacuumText}`,
        todo: `if the transaction can be aborted: select pg_terminate_backend(${name})`,
      };
    case 'prepared':
      return {
        code: 'PREPARED_OLD',
        says: `a transaction in ${database} was prepared ${minutes} ago, ${blockedVacuumText}`,
        todo: `if the transaction manager has abandoned the transaction, in ${database}: rollback prepared ${quoteLiteral(name)}`,
      };
    case 'slot':
      return {
        code: 'SLOT_OLD',
        says: `the slot ${name} is ${millions} behind, ${blockedVacuumText}`,
        todo: `start the slot’s client; if the slot is no longer needed: select pg_drop_replication_slot(${quoteLiteral(name)})`,
      };
  }
}

/**
 * Returns the key by which the log recognises a repeated message. Messages that differ only in their numbers share one
 * key, because sizes and ages change between rounds. Digits inside a name, as in metrics_01, stay in the key.
 */
export function buildMessageKey(text: string): string {
  return text.replaceAll(/\b\d[\d.]*/g, '');
}
