// The advisory locks in the global database by which repair services find each other. The second key of each lock is a
// region's number. A lock ends with its session, so a lost host leaves nothing behind.
import type { Session } from '../../lib/postgres/client/session.ts';
import { maxFeedHeartbeatAgeMs } from '../../meta/feed/service.ts';
import { repairLockKey } from '../look/comparison.ts';

/** Shared by all services that are able to repair the region's feed. */
const presenceKey = repairLockKey + 1;
/** Held by the one service that decides on a repair and makes it. */
const turnKey = repairLockKey + 2;

const formatHoldersSql = (key: number): string => `select pid, objid from pg_lock_status()
 where locktype = 'advisory' and granted and classid = ${key} and objsubid = 2
 and database = (select oid from pg_database where datname = current_database())`;

/**
 * Returns false if another service has the turn, or an administrator repairs the region. The turn ends with the
 * session.
 */
export async function takeTurn(global: Session, region: number): Promise<boolean> {
  const [row] = await global.query(
    `select pg_try_advisory_lock(${turnKey}, $1::int) and not exists (${formatHoldersSql(repairLockKey)} and objid = $1::int) as taken`,
    [region],
  );
  return row?.['taken'] === true;
}

/** Makes this session count as a repair service for exactly these regions. */
export async function announceRegions(global: Session, regions: readonly number[]): Promise<void> {
  await global.query(
    `select case when held is null then pg_advisory_lock_shared(${presenceKey}, wanted)::text
      when wanted is null then pg_advisory_unlock_shared(${presenceKey}, held)::text end
     from unnest($1::int[]) wanted
     full join (select objid::int as held from (${formatHoldersSql(presenceKey)}) l where pid = pg_backend_pid()) own on held = wanted`,
    [regions],
  );
}

/** Returns the number of working repair services by region. Without `track_activities`, a hung service counts too. */
export async function countRepairServices(global: Session): Promise<ReadonlyMap<number, number>> {
  const rows = await global.query(
    `select objid, count(*)::int as services from (${formatHoldersSql(presenceKey)}) l, pg_stat_get_activity(l.pid) a
     where a.state_change is null or a.state_change > now() - interval '${maxFeedHeartbeatAgeMs} ms' group by objid`,
  );
  return new Map(rows.map((row) => [Number(row['objid']), Number(row['services'])]));
}
