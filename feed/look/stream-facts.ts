// Reads the state of a feed from the global database, from the primary of the region and from its standbys.
import * as z from 'zod';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { recordOf } from '../../lib/record-schema.ts';
import { getSubscriptionName, type FeedFile } from '../file/feed-file.ts';
import type { RegionSpec } from '../file/schema.ts';
import { findSetupDifferences } from '../rules/desired/differences.ts';
import type { Subscription } from '../rules/facts.ts';
import { lackOfWorkers, type StopCause } from '../rules/states/stop-cause.ts';
import type { PublisherFacts, StreamFacts, SubscriberFacts } from '../rules/stream.ts';
import { withSession } from './connections.ts';
import { readFeedSetup, type SetupSources } from './desired/setup.ts';
import { buildGlobalLogin, buildRegionLogin, readConninfos } from './feed-facts.ts';
import { findCopyFailure } from './states/copy-failure.ts';
import { findCommonCause, findLoggedConflict, readFreeWorkers, type StoppedFeed } from './stop-cause.ts';
import { optional, parseFactsRow, tableNameSql } from './table-facts.ts';
import {
  isSlotOnStandbysSql,
  otherSlotDatabaseSql,
  systemAndTimelineShape,
  systemAndTimelineSql,
  feedRecordSchema,
  feedRecordSql,
  timelineSql,
} from './continuity-facts.ts';
import { upgradeSetting } from '../../meta/feed/marks.ts';
import { parseConnectionTarget } from '../rules/region-identity.ts';
import type { StandbyFacts } from '../rules/states/failover-readiness.ts';
import { hasLostTables } from '../rules/states/lost-tables.ts';

// $1: the subscription. pg_stat_subscription_stats exists since PostgreSQL 15, and has the columns confl_* since
// PostgreSQL 18.
const subscriberFactsSql = (version: number): string => `select json_build_object(
 'isEnabled', subenabled, 'slot', subslotname, 'publications', subpublications, 'record', ${feedRecordSql}, 'timeline', ${timelineSql},
 'hasWorker', exists (select from pg_stat_get_subscription(s.oid) w where w.relid is null and w.pid is not null),
 'tables', (select coalesce(json_object_agg(${tableNameSql}, r.srsubstate), '{}') from pg_subscription_rel r join pg_class c on c.oid = r.srrelid where r.srsubid = s.oid),
 'statistics', ${version < 150000 ? 'null' : '(select to_jsonb(e) from pg_stat_get_subscription_stats(s.oid) e)'})::text as facts
 from pg_subscription s where subname = $1 and subdbid = (select oid from pg_database where datname = current_database())`;

const subscriberFactsSchema = z.object({
  isEnabled: z.boolean(),
  slot: optional(z.string()),
  hasWorker: z.boolean(),
  publications: z.array(z.string()),
  record: feedRecordSchema,
  timeline: z.int(),
  tables: recordOf(z.enum(['i', 'd', 'f', 's', 'r'])),
  statistics: recordOf(z.unknown()).nullable(),
});

/** Reads the state of a subscription. Returns undefined if the subscription does not exist. */
async function readSubscriber(
  session: Session,
  name: string,
  version: number,
): Promise<(SubscriberFacts & Pick<Subscription, 'publications'>) | undefined> {
  const rows = await session.query(subscriberFactsSql(version), [name]);
  if (rows.length === 0) return undefined;
  const { statistics, ...facts } = parseFactsRow(rows, subscriberFactsSchema);
  const counts = Object.entries(statistics ?? {}).flatMap(([key, value]) =>
    typeof value === 'number' ? [[key, value] as const] : [],
  );
  const sum = (pattern: RegExp) =>
    counts.filter(([key]) => pattern.test(key)).reduce((all, [, count]) => all + count, 0);
  const conflicts = counts.filter(([key]) => key.startsWith('confl_')).map(([key, count]) => [key.slice(6), count]);
  return {
    ...facts,
    errors: statistics === null ? undefined : sum(/_error_count$/),
    conflicts: Object.fromEntries(conflicts) as SubscriberFacts['conflicts'],
    failure: undefined,
  };
}

// $1: the slot. The lag of a connected subscriber is the replay_lag of its WAL sender. A WAL sender without a logical
// slot is assumed to serve a standby of the region.
const publisherFactsSql = (version: number): string => `select json_build_object(${systemAndTimelineSql},
 'version', current_setting('server_version_num')::int, 'mayMonitor', pg_has_role('pg_read_all_stats', 'USAGE'),
 'walLimitBytes', (select nullif(setting::bigint, -1) * 1048576 from pg_settings where name = 'max_slot_wal_keep_size'),
 'walBytesPerSecond', ${version < 140000 ? 'null' : '(select wal_bytes / nullif(extract(epoch from now() - stats_reset), 0) from pg_stat_get_wal())'},
 'slot', (select json_build_object('isActive', active, 'walStatus', coalesce(wal_status, 'lost'), 'safeBytes', safe_wal_size,
   'isCopiedToStandbys', ${isSlotOnStandbysSql},
   'otherDatabase', ${otherSlotDatabaseSql}, 'backlogTransactions', age(catalog_xmin),
   'writtenBytes', pg_wal_lsn_diff(pg_current_wal_lsn(), '0/0'), 'backlogBytes', coalesce(pg_wal_lsn_diff(pg_current_wal_lsn(), confirmed_flush_lsn), 0),
   'retainedBytes', coalesce(pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn), 0),
   'backlogSeconds', coalesce((select extract(epoch from w.replay_lag) from pg_stat_get_wal_senders() w where w.pid = s.active_pid),
    extract(epoch from now() - (to_jsonb(s)->>'inactive_since')::timestamptz)))
  from pg_get_replication_slots() s where slot_name = $1),
 'upgrade', current_setting('${upgradeSetting}', true),
 'hasCopySlot', exists (select from pg_get_replication_slots() where slot_name ~ '^pg_[0-9]+_sync_'),
 'standbys', (select coalesce(json_agg(json_build_object('name', a.application_name, 'address', host(a.client_addr))), '[]')
  from pg_stat_get_wal_senders() w, pg_stat_get_activity(w.pid) a where w.state = 'streaming' and a.client_addr is not null
  and a.application_name not in ('pg_receivewal', 'pg_basebackup')
  and w.pid not in (select active_pid from pg_get_replication_slots() where slot_type = 'logical' and active_pid is not null))
)::text as facts`;

const publisherFactsSchema = z.object({
  ...systemAndTimelineShape,
  version: z.number(),
  mayMonitor: z.boolean(),
  upgrade: optional(z.string()),
  hasCopySlot: z.boolean(),
  walLimitBytes: optional(z.number()),
  walBytesPerSecond: optional(z.number()),
  slot: optional(
    z.object({
      isActive: z.boolean(),
      walStatus: z.string(),
      isCopiedToStandbys: z.boolean(),
      otherDatabase: optional(z.string()),
      backlogTransactions: optional(z.number()),
      safeBytes: optional(z.number()),
      writtenBytes: z.number(),
      backlogBytes: z.number().transform((bytes) => Math.max(0, bytes)),
      retainedBytes: z.number(),
      backlogSeconds: optional(z.number()),
    }),
  ),
  standbys: z.array(z.object({ name: z.string(), address: z.string() })),
});

const standbyFactsSql = `select json_build_object('inRecovery', pg_is_in_recovery(), 'hasFailoverSlotsExtension', current_setting('shared_preload_libraries') like '%pg_failover_slots%',
 'slot', (select json_build_object('isSynced', to_jsonb(s)->'synced', 'isTemporary', temporary,
   'invalidation', coalesce(to_jsonb(s)->>'invalidation_reason', case wal_status when 'lost' then 'wal_removed' end))
  from pg_get_replication_slots() s where slot_name = $1))::text as facts`;

const standbyFactsSchema = z.object({
  inRecovery: z.boolean(),
  hasFailoverSlotsExtension: z.boolean(),
  slot: optional(
    z.object({ isSynced: optional(z.boolean()), isTemporary: z.boolean(), invalidation: optional(z.string()) }),
  ),
});

/** Reads the state of the region's primary and standbys. Returns `readError` if the primary cannot be read. */
async function readPublisher(sources: SetupSources, slot: string): Promise<StreamFacts['publisher']> {
  const { file, region } = sources;
  try {
    const login = { ...buildRegionLogin(file, region), timeoutMs: 5000 };
    const facts = await withSession(login, async (session) => {
      const [row] = await session.query("select current_setting('server_version_num')::int as version");
      const rows = await session.query(publisherFactsSql(Number(row?.['version'])), [slot]);
      const setup = await readFeedSetup(session, sources);
      const { wanted, present } = sources.conninfo;
      const { address } = parseConnectionTarget(wanted);
      return {
        ...parseFactsRow(rows, publisherFactsSchema),
        differences: findSetupDifferences(setup),
        hasLostTables: hasLostTables(setup),
        newAddress: address === parseConnectionTarget(present).address ? undefined : address,
      };
    });
    const nodes = region.nodes?.map((address) => ({ name: address, address }));
    const read = await Promise.all((nodes ?? facts.standbys).map((node) => readStandby({ file, region, slot }, node)));
    // `nodes` in the feed file also lists the primary, which must not count as a standby.
    const standbys = read.filter(({ inRecovery }) => inRecovery !== false);
    return { ...facts, mayMonitor: facts.mayMonitor || nodes !== undefined, standbys } satisfies PublisherFacts;
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { readError: error.message };
  }
}

type RegionSlot = { readonly file: FeedFile; readonly region: RegionSpec; readonly slot: string };

/**
 * Reads the copy of a slot on a standby. The session uses the same database, role and port as on the region's primary.
 */
async function readStandby(
  { file, region, slot }: RegionSlot,
  standby: { name: string; address: string },
): Promise<StandbyFacts & { readonly inRecovery?: boolean }> {
  const server = { ...region, host: standby.address };
  const login = { ...buildRegionLogin(file, region), server, label: standby.name, timeoutMs: 5000 };
  try {
    const rows = await withSession(login, (session) => session.query(standbyFactsSql, [slot]));
    return { ...standby, ...parseFactsRow(rows, standbyFactsSchema) };
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { ...standby, readError: error.message };
  }
}

/** Returns the state of the feeds of all regions in the feed file. */
export function readStreamFacts(file: FeedFile): Promise<readonly StreamFacts[]> {
  return withSession(buildGlobalLogin(file), (session) => readStreamsInSession(file, session));
}

async function readStreamsInSession(file: FeedFile, session: Session): Promise<readonly StreamFacts[]> {
  const [row] = await session.query("select current_setting('server_version_num')::int as version");
  const version = Number(row?.['version']);
  const streams: StreamFacts[] = [];
  for (const region of file.spec.regions) streams.push(await readStream(session, { file, region }, version));
  return streams;
}

/** `version`: that of the global server. */
type ProbedFeed = StoppedFeed & Readonly<{ subscriber: SubscriberFacts; version: number }>;

type Failures = Pick<SubscriberFacts, 'failure' | 'copyFailure'>;

/** Runs the probes that can explain the state of a subscription. */
async function findFailures(global: Session, feed: ProbedFeed, publisher: StreamFacts['publisher']): Promise<Failures> {
  const { isEnabled, hasWorker } = feed.subscriber;
  if ('readError' in publisher || publisher.slot === undefined) return { failure: undefined };
  // A running worker does not prove that changes arrive, because PostgreSQL restarts a failed worker repeatedly.
  const failure = await findRejectedChange(global, feed);
  if (failure !== undefined || !isEnabled) return { failure };
  if (hasWorker && publisher.slot.isActive)
    return { failure, copyFailure: await findCopyFailure(global, feed, feed.version) };
  return { failure: await findStopCause(global, feed, publisher) };
}

async function findRejectedChange(global: Session, feed: ProbedFeed): Promise<StopCause | undefined> {
  const conflict = feed.subscriber.errors === 0 ? undefined : await findLoggedConflict(global, feed.subscription);
  return conflict && ((await findCommonCause(global, feed)) ?? conflict);
}

async function findStopCause(
  global: Session,
  feed: ProbedFeed,
  { differences }: PublisherFacts,
): Promise<StopCause | undefined> {
  const { hasWorker, errors } = feed.subscriber;
  const common = await findCommonCause(global, feed);
  if (common !== undefined) return common;
  const difference = differences.find(({ kind, isFatal }) => kind === 'publication' && isFatal);
  if (difference !== undefined) return { state: 'schema', reason: difference.text, remedy: 'publication' };
  if (!hasWorker && !(await readFreeWorkers(global)).canApply) return lackOfWorkers;
  const reason = 'the global server receives no changes, although its login works and the tables match';
  return errors === 0 ? undefined : { state: 'stopped', reason, remedy: 'unlogged error' };
}

async function readStream(
  session: Session,
  { file, region }: Omit<RegionSlot, 'slot'>,
  version: number,
): Promise<StreamFacts> {
  const subscription = getSubscriptionName(region);
  const subscriber = await readSubscriber(session, subscription, version);
  const conninfo = await readConninfos(session, { file, region }, { version });
  const publisher = await readPublisher(
    { file, region, conninfo, subscription: subscriber },
    subscriber?.slot ?? subscription,
  );
  const publication = subscriber?.publications[0] ?? file.spec.publication;
  const feed = { subscription, publication, region: buildRegionLogin(file, region) };
  return {
    region: region.number,
    subscription,
    subscriber: subscriber && {
      ...subscriber,
      ...(await findFailures(session, { ...feed, subscriber, version }, publisher)),
    },
    publisher,
  };
}
