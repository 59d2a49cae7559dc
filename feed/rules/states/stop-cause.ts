// The causes that stop a feed or the copy of a table, and their remedies.

export type StopCause = Readonly<{
  /**
   * `schema`: a global table's definition does not match the region's. `conflict`: a row is rejected. `stopped`: any
   * other cause.
   */
  state: 'stopped' | 'schema' | 'conflict';
  reason: string;
  /** By default, the remedy of the state. */
  remedy?: 'workers' | 'copy' | 'unlogged error' | 'publication';
}>;

export const lackOfWorkers: StopCause = {
  state: 'stopped',
  reason: 'the global server has no free worker for logical replication',
  remedy: 'workers',
};

export function addRemedy(region: number, { state, reason, remedy }: StopCause) {
  const remedies = {
    stopped: 'correct the cause; PostgreSQL tries again by itself, and its log has the details',
    schema: 'alter the global table to match the region’s table; cfha feed check-schema lists all differences',
    conflict: `correct the row in the global database, or skip the transaction: cfha feed skip --region ${region}`,
    workers:
      'raise max_logical_replication_workers and max_worker_processes of the global server, keep max_sync_workers_per_subscription above 0, and restart that server',
    copy: `remove the cause in the global database, or replace the rows by those of the region: cfha feed repair --region ${region}`,
    'unlogged error': `correct the error in the global server’s log, or show and skip the transaction: cfha feed skip --region ${region}`,
    publication: `cfha feed init --region ${region}`,
  };
  return { state, reason, todo: remedies[remedy ?? state] };
}
