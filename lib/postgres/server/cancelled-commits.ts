// Counts the commits whose clients were told of a success, although no synchronous standby had confirmed them.
// PostgreSQL does that if a client cancels its wait, and no setting prevents it: see SyncRepWaitForLSN in syncrep.c.
import { readLogOfLastRun, type LogPlace } from './server-log.ts';

const warning = 'canceling wait for synchronous replication due to user request';

/** Finds only the English messages at the end of the log. Call this as the service user. */
export const countCancelledCommits = (place: LogPlace): number =>
  readLogOfLastRun(place).filter((line) => line.includes(warning)).length;
