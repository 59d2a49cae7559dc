// What a major upgrade needs of the running servers, and what it awaits while clients still work.
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { discardedBackupLabel } from '../../../lib/postgres/data/base-backup.ts';
import { lagLimits } from '../../../lib/postgres/lag-limits.ts';
import { createHostQuery } from '../../../lib/postgres/server/unlogged.ts';
import { formatSize } from '../../../lib/units/size.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { archiveUsableCall } from '../archive-folders.ts';
import { refuseIf, type Procedure } from '../procedure.ts';
import { callAsPostgres, listNodes, runOn, waitForState, type ConnectedRegion } from '../region.ts';

type Servers = Pick<Procedure, 'primary' | 'successor' | 'from'>;

function createQuery({ hosts }: ConnectedRegion, { from }: Servers): (node: string, sql: string) => Promise<string> {
  return async (node, sql) => {
    const ask = createHostQuery((command) => hosts.run(node, command), { ...from, user: 'postgres' });
    const answer = await ask('postgres', sql).catch((error: unknown) => {
      throw error instanceof OperationalError ? new OperationalError(`${node}: ${error.message}`) : error;
    });
    return answer.trim();
  };
}

const preparedSql = `select string_agg(format('%L in %I', gid, database), ', ')
 from (select * from pg_prepared_xacts order by prepared limit 5) oldest`;

/** Throws for what would fail the upgrade after the stop, although the dry run has passed. */
export async function expectUpgradable(region: ConnectedRegion, servers: Servers): Promise<void> {
  const { primary, successor } = servers;
  const query = createQuery(region, servers);
  const prepared = await query(primary, preparedSql);
  refuseIf(
    prepared !== '',
    `pg_upgrade refuses prepared transactions: ${cleanLine(prepared)}. End those in pg_prepared_xacts with COMMIT PREPARED or ROLLBACK PREPARED`,
  );
  refuseIf(
    (await query(successor, 'select pg_is_wal_replay_paused()')) === 't',
    `the replay is paused on ${successor}, which needs all WAL of ${primary}. Run there: select pg_wal_replay_resume()`,
  );
  const archive = region.spec.postgres.archive?.directory;
  if (archive === undefined) return;
  refuseIf(
    !(await callAsPostgres(region, successor, archiveUsableCall, { directory: archive })),
    `${successor} cannot set the WAL archive aside, because ${archive} is not mounted, not writable or no archive. See cfha status`,
  );
}

/** A scan takes a base backup too, but keeps nothing. */
const copiedBytesSql = `select sum(backup_streamed) from pg_stat_progress_basebackup join pg_stat_activity using (pid)
 where position('${discardedBackupLabel}' in query) = 0`;

/** Waits for the backups that the stop would abort: the job's, and any base backup. */
export function awaitBackups(region: ConnectedRegion, servers: Servers): Promise<void> {
  const query = createQuery(region, servers);
  const describeBackup = async (node: string): Promise<string | undefined> => {
    const bytes = await query(node, copiedBytesSql);
    if (bytes !== '') return `a backup on ${node} has copied ${formatSize(Number(bytes))}`;
    const state = await runOn(region, node, ['systemctl', 'show', '--value', '--property=ActiveState', backupUnit]);
    return state === 'activating' ? `${backupUnit} runs on ${node}` : undefined;
  };
  const state = `no backup runs. Wait for its end, or end it: systemctl stop ${backupUnit}`;
  return waitForState(region, state, async () => {
    const running = (await Promise.all(listNodes(region).map(describeBackup))).filter(Boolean);
    return running.length === 0 || `clients continue while ${running.join(', and ')}`;
  });
}

const backupUnit = 'cfha-backup.service';

/** Longer than the default of max_standby_streaming_delay, for which a query may hold up the replay. */
const stalledReplaySeconds = 60;

/**
 * Waits until the successor replays, and is so close to the primary that it catches up during the primary's shutdown.
 */
export async function awaitReplay(
  region: ConnectedRegion,
  servers: Servers,
  limitSeconds = stalledReplaySeconds,
): Promise<void> {
  const { primary, successor } = servers;
  const query = createQuery(region, servers);
  const readPosition = async (node: string, lsn: string) => BigInt(await query(node, `select ${lsn} - '0/0'`));
  let first: bigint | undefined;
  let least: bigint | undefined;
  const probe = async (): Promise<boolean | string> => {
    const flushed = await readPosition(primary, 'pg_current_wal_flush_lsn()');
    const replayed = await readPosition(successor, 'pg_last_wal_replay_lsn()');
    const lag = flushed - replayed;
    first ??= flushed;
    if (lag <= lagLimits.upgrade && replayed >= first) return true;
    if (least !== undefined && lag >= least) return false;
    least = lag;
    return `clients continue while ${successor} replays ${formatSize(Number(lag))} of WAL`;
  };
  await waitForState({ ...region, limitSeconds }, `${successor} has replayed the WAL of ${primary}`, probe);
}
