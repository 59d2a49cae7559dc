// The codes of `cfha maintenance`, each with its meaning and its remedy. advice.ts adds the names and the exact command.
export const maintenanceAdvice = {
  DATABASE_UNREAD: ['a database gets no maintenance, because it cannot be read', 'Remove the cause in the message.'],
  AUTOVACUUM_LATE: [
    'autovacuum starts too late for a busy table',
    'Enable autovacuum for the table, and lower its `autovacuum_vacuum_scale_factor`.',
  ],
  FREEZING_LATE: [
    'a database has old unfrozen rows; at an age of two billion transactions, writes stop',
    'Run `vacuumdb --freeze` for that database, as postgres.',
  ],
  TRANSACTION_LONG: [
    'a long transaction keeps VACUUM from removing dead rows',
    'If the transaction can be aborted, end its process with `pg_terminate_backend`.',
  ],
  PREPARED_OLD: [
    'an old prepared transaction keeps VACUUM from removing dead rows',
    'If the transaction manager has abandoned it, run `rollback prepared` in its database.',
  ],
  SLOT_OLD: [
    'a replication slot is far behind, and keeps VACUUM from removing dead rows',
    'Start the client of the slot, or drop the slot if it is no longer needed.',
  ],
} as const;

export type AdviceCode = keyof typeof maintenanceAdvice;
