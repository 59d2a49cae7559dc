// Finds what would delay the primary's shutdown during a switchover. PostgreSQL's shutdown waits for the archiver, and
// until each WAL receiver has confirmed all WAL. The standbys of the cluster are not examined here.
import type { Row } from '../../../lib/postgres/client/session.ts';
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';
import { parseJson } from '../../../lib/json.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { queryLocalServer } from '../../../status/collect/server/local-query.ts';
import { buildRefusal, type Refusal } from '../region-command.ts';

// The query works with PostgreSQL 12 and later. The query lists each WAL receiver that has not replied for 30 s. For a
// receiver that has not confirmed all sent WAL, the limit is 12 s: pg_receivewal reports every 10 s. The shutdown does
// not wait for a logical consumer.
export const shutdownBlockersSql = `select pg_is_in_recovery() as in_recovery,
 (select count(*)::int from pg_ls_archive_statusdir() where name like '%.ready') as waiting,
 coalesce((select json_agg(json_build_array(application_name, pid, coalesce(client_addr::text, 'this node'),
   extract(epoch from clock_timestamp() - reply_time)::int)) from pg_stat_replication
   where state <> 'backup' and not exists (select from pg_replication_slots where active_pid = pid and slot_type = 'logical')
   and (clock_timestamp() - reply_time > interval '30 s'
     or (clock_timestamp() - reply_time > interval '12 s' and write_lsn is distinct from sent_lsn))), '[]')::text as silent`;

/** The number of WAL files that an archiver usually copies in the 10 s that it gets during a shutdown. */
const maxFilesArchivedAtShutdown = 10;

/**
 * Returns the names of the cluster's nodes and of the external standbys, in lower case. External standbys are those in
 * the parameter external_standby_node_list.
 */
export function listKnownReceivers({ nodes, parameters }: Pick<View, 'nodes' | 'parameters'>): readonly string[] {
  const outside = (parameters['external_standby_node_list'] ?? '').split(/\s+/).filter(Boolean);
  return [...nodes.map(({ name }) => name), ...outside].map((name) => name.toLowerCase());
}

/**
 * Returns a message for each cause that would delay the shutdown. `known`: the result of `listKnownReceivers`. These
 * receivers are left out, because `cfha status` checks them.
 */
export function parseShutdownBlockers(row: Row | undefined, known: readonly string[]): readonly string[] {
  if (row?.['in_recovery'] !== false) return [];
  const { waiting, silent } = row;
  const list = parseJson(typeof silent === 'string' ? silent : '');
  const files =
    typeof waiting === 'number' && waiting > maxFilesArchivedAtShutdown
      ? [
          `${waiting} WAL files wait for the archiver (show archive_command; its errors are in the server's log). The shutdown gives the archiver 10 s; the remaining files are archived when this node is the primary again`,
        ]
      : [];
  return [...files, ...(Array.isArray(list) ? list : []).flatMap((entry) => describeStalledReceiver(entry, known))];
}

function describeStalledReceiver(entry: unknown, known: readonly string[]): readonly string[] {
  const [name, pid, address, seconds] = Array.isArray(entry) ? (entry as unknown[]) : [];
  if (typeof name !== 'string' || known.includes(name.toLowerCase())) return [];
  return [
    `the WAL receiver ${name} (pid ${String(pid)}, ${String(address)}), which is not in the cluster, has confirmed nothing for ${String(seconds)} s`,
  ];
}

/** Returns what would delay a shutdown of the primary; empty unless this node is the primary and its server answers. */
export async function findShutdownBlockers(view: View, exec: Exec): Promise<readonly string[]> {
  return parseShutdownBlockers(await queryLocalServer(shutdownBlockersSql, view, exec), listKnownReceivers(view));
}

export function refuseBlockedShutdown(blockers: readonly string[]): Refusal | undefined {
  if (blockers.length === 0) return undefined;
  return buildRefusal(
    `something would delay the shutdown of the primary: ${blockers.join('; ')}`,
    'repair the cause; or accept the delay: cfha switchover --force',
  );
}
