// Turns the result of the test commit into the answer to `Writable`. Pure.
import { quoteIdentifier } from '../../lib/postgres/sql/quoting.ts';
import type { Problem } from '../../meta/status-problems.ts';
import { adviseRepair } from './cluster/storage.ts';
import type { CommitResult } from '../collect/commit/test-commit.ts';

/** If a commit has waited this long, the region is not writable. A shorter wait may be a busy disk. */
export const maxCommitWaitSeconds = 5;

/** Returns why the test does not show that clients can write; undefined if it does. An empty `todo` leaves the advice to other problems. */
export function findCommitProblem(result: CommitResult, primary: string): Problem | undefined {
  switch (result.outcome) {
    case 'committed':
      return undefined;
    case 'waits':
      return judgeWait(result, primary);
    case 'read-only':
      return describeReadOnly(result.databases, primary);
    case 'full':
      return {
        code: 'CONNECTIONS_FULL',
        says: `no: new clients are refused, because all connections of ${primary} are in use (max_connections)`,
        todo: `close connections of the application, or raise max_connections; pg_stat_activity on ${primary} lists them`,
      };
    case 'failed':
      return { code: 'COMMIT_FAILS', says: `no: a test commit on ${primary} has failed: ${result.because}`, todo: '' };
    case 'refused':
      return describeUnknown(
        `no test commit on ${primary}, because ${result.because}`,
        `admit that login on ${primary} (pg_hba.conf, password); for a region with a file: cfha bootstrap REGION.yaml`,
      );
    case 'untested':
      return describeUntested(result, primary);
  }
}

function describeUntested({ because, todo }: Extract<CommitResult, { because: string }>, primary: string): Problem {
  return describeUnknown(`no test commit on ${primary}, because ${because}`, todo ?? `cfha status, on ${primary}`);
}

function describeUnknown(says: string, todo: string): Problem {
  return { code: 'WRITE_UNTESTED', says: `unknown: ${says}`, todo };
}

function judgeWait({ seconds, event }: Extract<CommitResult, { outcome: 'waits' }>, primary: string): Problem {
  const says = `a test commit on ${primary} has waited for ${Math.round(seconds)} s`;
  if (seconds < maxCommitWaitSeconds) return describeUnknown(says, `cfha status, on ${primary}`);
  if (event === 'SyncRep')
    return { code: 'COMMITS_WAIT', says: `reads only: ${says} for a synchronous standby (SyncRep)`, todo: '' };
  const todo = /^(wal|slru|xact)/i.test(event ?? '') ? adviseRepair(primary) : '';
  return { code: 'COMMIT_FAILS', says: `no: ${says} (${event ?? 'no wait event'})`, todo };
}

/** `databases`: empty if the setting is the server's. */
export function describeReadOnly([database]: readonly string[], primary: string): Problem {
  const [code, says] = ['PRIMARY_READ_ONLY', 'reads only: default_transaction_read_only is on'] as const;
  const setting = 'set default_transaction_read_only = off';
  return database === undefined
    ? { code, says, todo: `alter system ${setting}; select pg_reload_conf(), on ${primary}` }
    : {
        code,
        says: `${says} in every database of ${primary}`,
        todo: `alter database ${quoteIdentifier(database)} ${setting}, on ${primary}`,
      };
}
