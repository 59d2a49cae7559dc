// Writes and reads markers. A marker is a row that the primary inserts each hour; the primary then archives that row's WAL at once. If
// restored data contain the newest marker, they also contain all earlier commits.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../lib/host/clock.ts';
import { exists } from '../lib/host/files/disk.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import type { Job } from '../lib/jobs/job.ts';
import { formatCreateTableSql, queryServer, queryServerStatus, readJobTable } from '../lib/jobs/server.ts';
import { readOptionalLsn, readText, requireRow } from '../lib/postgres/client/row.ts';
import type { Lsn } from '../lib/postgres/wal/lsn.ts';

/**
 * One row of cfha_jobs.markers. `token`: a random ID. `archived`: an LSN after the commit of that row. The archive has the WAL up to this
 * LSN.
 */
export type Marker = { readonly token: string; readonly at: string; readonly archived: Lsn };

const archiveTimeoutSeconds = 300;

/** Inserts a marker row and waits until that row's WAL is archived. Does nothing unless this node runs the primary. */
export async function writeMarker({ settings: { data }, signal }: Job): Promise<void> {
  if ((await queryServerStatus(data))?.inRecovery !== false) return;
  const token = randomUUID();
  await queryServer(
    data,
    `${formatCreateTableSql('markers (token text primary key, at timestamptz not null, archived pg_lsn)')};
 delete from cfha_jobs.markers where at < now() - interval '30 days'`,
  );
  await queryServer(data, 'insert into cfha_jobs.markers values ($1, now())', [token]);
  // The trial restore uses the returned LSN as its recovery target. A recovery reaches a target only if a WAL record follows that LSN. This
  // update changes no value, but writes such a record.
  const [written] = await queryServer(
    data,
    'update cfha_jobs.markers set at = at from (select pg_current_wal_lsn() as lsn offset 0) now where token = $1 returning lsn',
    [token],
  );
  const [switched] = await queryServer(data, 'select pg_walfile_name(pg_switch_wal()) as name');
  const name = readText(requireRow(switched), 'name', /^[\dA-F]{24}$/);
  for (
    const end = monotonicMs() + archiveTimeoutSeconds * 1000;
    exists(`${data}/pg_wal/archive_status/${name}.ready`);
    await sleep(200, undefined, { signal })
  )
    if (monotonicMs() > end)
      throw new OperationalError(
        `the primary has not archived ${name} within ${archiveTimeoutSeconds} s. See the error in the PostgreSQL log`,
      );
  await queryServer(data, 'update cfha_jobs.markers set archived = $2 where token = $1', [
    token,
    requireRow(written)['lsn'],
  ]);
}

/** Queries the PostgreSQL server of this node, and returns the newest marker whose WAL is archived. */
export async function findNewestMarker(data: string): Promise<Marker | undefined> {
  const markers = (await readJobTable(data, 'markers')).flatMap((row) => {
    const archived = readOptionalLsn(row, 'archived');
    return archived === undefined ? [] : { token: readText(row, 'token'), at: readText(row, 'at'), archived };
  });
  return markers.toSorted((a, b) => Number(a.archived - b.archived)).at(-1);
}

/** Returns true if the server of the data directory `data` has the marker's row. */
export async function hasMarker(data: string, { token }: Marker): Promise<boolean> {
  return (await readJobTable(data, 'markers')).some((row) => row['token'] === token);
}
