// Measures the servers of a region: whether one commits, and how the WAL of a stopped one ends.
import { dirname } from 'node:path';
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';
import { testWriteSql } from '../../../lib/postgres/server/health-state.ts';
import { formatLsn } from '../../../lib/postgres/wal/lsn.ts';
import { readAgentParameters } from '../../../status/facts/agent-parameters.ts';
import {
  clientArgv,
  readNodeControlData,
  runAsPostgres,
  scriptArgv,
  type ConnectedRegion,
  type Installation,
} from '../region.ts';
import type { ReachedRegion } from './plan.ts';

export type Server = Installation & { readonly primary: string };

export function locateServer(view: View, primary: string): Server {
  const { pgdata, pgctl } = readAgentParameters(view);
  return { primary, data: pgdata, bindir: dirname(pgctl) };
}

/** statement_timeout would not do: a commit whose wait for a standby is cancelled reports success. */
export function queryServer(region: ConnectedRegion, server: Server, sql: string): Promise<string> {
  const psql = clientArgv(server, 'psql', '-XAtq', '--dbname=postgres', `--command=${sql}`);
  return runAsPostgres(region, server.primary, ['timeout', '--verbose', '300', ...psql]);
}

export async function expectCommit(region: ConnectedRegion, server: Server): Promise<void> {
  await queryServer(region, server, `set synchronous_commit = on; ${testWriteSql}`);
}

// pg_waldump exits with 1 at the end of the WAL, and if the node lacks the file.
const printRecordsScript = '"$1/pg_waldump" --path="$2/pg_wal" --timeline="$3" --start="$4" --limit=2 || [ $? = 1 ]';

/**
 * Returns the stopped nodes whose WAL ends with the primary's shutdown checkpoint; none unless the primary has shut
 * down cleanly. A standby's control file would not do, because its replay may lag.
 */
export async function listCompleteNodes(region: ReachedRegion, server: Server): Promise<readonly string[]> {
  const { checkpoint, timeline } = await readNodeControlData(region, server.primary, server);
  const argv = scriptArgv(printRecordsScript, server.bindir, server.data, String(timeline), formatLsn(checkpoint));
  const ends = await Promise.all(region.present.map((node) => runAsPostgres(region, node, argv)));
  const end = ends[region.present.indexOf(server.primary)] ?? '';
  return /^.*CHECKPOINT_SHUTDOWN.*$/.test(end) ? region.present.filter((_, n) => ends[n] === end) : [];
}
