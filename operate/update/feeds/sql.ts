// The scripts of psql that take the feeds of one database through a major upgrade. See docs/decisions/0026.
import { creationComment, feedRecordPrefix, upgradeSetting } from '../../../meta/feed/marks.ts';

const inThisDatabase = 'subdbid = (select oid from pg_database where datname = current_database())';

/** The subscriptions that have cfha's record. */
const feeds = `(select s.*, substr(comment, ${feedRecordPrefix.length + 1})::jsonb as record
 from pg_subscription s, obj_description(s.oid, 'pg_subscription') comment
 where ${inThisDatabase} and starts_with(comment, '${feedRecordPrefix}') offset 0) feed`;

const timeline = `('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int`;

const selectComments = (changes: string): string =>
  `select format('comment on subscription %I is %L;', subname, '${feedRecordPrefix}' || (record || ${changes})::text) from ${feeds}`;

export const listFeedsSql = `select oid from ${feeds}`;

// A running copy has a slot and an origin whose names contain the subscription's OID, which pg_upgrade changes.
const refuseRunningCopies = `do $$ declare copied text; begin
 select srrelid::regclass || ' for ' || subname into copied from ${feeds} join pg_subscription_rel on srsubid = feed.oid
  where srsubstate not in ('i', 'r');
 if found then raise 'the copy of % is unfinished. Upgrade when cfha feed status shows streaming', copied; end if;
end $$`;

// From PostgreSQL 17 on, pg_upgrade takes these three steps itself (dumpSubscription and dumpSubscriptionTable in
// pg_dump.c). REFRESH PUBLICATION cannot replace the INSERT: it needs an enabled subscription, which discards the
// changes of tables that it does not know yet.
const newSubscription = `from pg_subscription where subname = %L and ${inThisDatabase}`;
const losesState = `current_setting('server_version_num')::int < 170000`;
const selectSubscriptionState = `select format($$insert into pg_subscription_rel (srsubid, srrelid, srsubstate, srsublsn) select oid, %L::regclass, %L, %L ${newSubscription};$$,
 srrelid::regclass, srsubstate, srsublsn, subname) from ${feeds} join pg_subscription_rel on srsubid = feed.oid where ${losesState};
select format($$select pg_replication_origin_advance('pg_' || oid, %L) ${newSubscription};$$, remote_lsn, subname)
 from ${feeds} join pg_replication_origin_status on external_id = 'pg_' || feed.oid where ${losesState};
select format('alter subscription %I enable;', subname) from ${feeds} where subenabled and ${losesState}`;

/** Upgraded data are on timeline 1, and the agent starts them as a standby and promotes them. */
const timelineAfterUpgrade = 2;

// A repair that an earlier failover of the global database has made necessary stays necessary.
const selectRecords = `${selectComments(`jsonb_build_object('globalTimeline', ${timelineAfterUpgrade},
 'isCompared', record @> jsonb_build_object('isCompared', true, 'globalTimeline', ${timeline}))`)} where record ? 'globalTimeline'`;

const selectUpgradeSetting = `select format($$do $do$ begin execute format('alter database %%I set ${upgradeSetting} = %%L', current_database(),
 (pg_control_system()).system_identifier || ' %s %s'); end $do$;$$, system_identifier, ${timeline}) from pg_control_system()
 where exists (select from pg_publication p where pubname = 'miq' or obj_description(p.oid, 'pg_publication') = '${creationComment}')`;

/**
 * Runs before the upgrade, and prints the statements that must run after it. Prints nothing for a database without a
 * feed.
 */
export const saveFeedsSql = `${refuseRunningCopies};\n${selectSubscriptionState};\n${selectRecords};\n${selectUpgradeSetting}`;

/** Records that each feed needs a repair. The commit does not wait, because the standbys are not cloned yet. */
export const markFeedsIncompleteSql = `set synchronous_commit = local;
${selectComments(`jsonb_build_object('isCompared', false, 'cause', 'earlier data at ' || now())`)} \\gexec`;

/** Sends the saved `statements` as one transaction. psql gets them as a value, and executes nothing in them. */
export const restoreFeedsSql = `select :'statements' \\gexec`;
