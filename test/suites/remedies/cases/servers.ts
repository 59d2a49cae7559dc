// Faults in the database.
import { perform } from '../../../harness/outages/fault.ts';
import { applyRegionFile } from '../../../harness/region/kinds/jobs.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { vipAddress } from '../../../harness/testbed/layout.ts';
import type { Remedies, RemedyCase } from '../case.ts';
import type { RegionRemedyCase } from '../region.ts';

/** Runs SQL in a session that stays open, in a unit of its own. */
const leaveOpen = (sql: string): string =>
  `systemd-run -q --collect --uid=postgres "$bin/psql" -d 'dbname=vmdb_production application_name=migration' -c 'set role cloudforms' ${sql}`;

/** An application that logs in and writes twice a second, for as long as its table exists. */
const startApplication = `sql 'set role cloudforms; create table busy (id serial primary key)'
  systemd-run -q --collect --unit=application -E PGPASSWORD="$password" -E PGCONNECT_TIMEOUT=3 sh -c \\
    "while sleep 0.5; do $bin/psql -Xqh ${vipAddress} -U cloudforms -c 'insert into busy default values' vmdb_production; done"
  sleep 16`;
const stopApplication = `systemctl stop application; sql 'drop table busy'`;

/** VACUUM FULL writes past the buffers, so without an index the next insert reads its page from the disk. */
const damageBusyTable = `systemctl kill -s STOP application; sleep 1
  sql 'alter table busy drop constraint busy_pkey'; sql 'vacuum full busy'; sql checkpoint
  printf XXXX | dd of="$data/$(sql "select pg_relation_filepath('busy')")" bs=1 seek=4000 conv=notrunc
  systemctl kill -s CONT application`;

const relationMap = '"$data/base/$(ls "$data/base" | sort -n | tail -1)/pg_filenode.map"';

const asOwner = (statement: string): string =>
  `PGPASSWORD=$password "$bin/psql" -Xqh ${vipAddress} -U cloudforms -c "${statement}" vmdb_production`;
const defineHalf = (divisor: number): string =>
  `create or replace function half(int) returns int immutable language plpgsql as 'begin return \\$1 / ${divisor}; end'`;

const issueCertificate = (
  days: number,
): string => `cd "$data"; runuser -u postgres -- openssl req -x509 -nodes -days ${days} \\
  -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=db -keyout server.key -out server.crt`;

const silenceNameServer = `echo 'nameserver 127.0.0.9' >/etc/resolv.conf
  nft 'table inet dns { chain arriving { type filter hook input priority 0; ip daddr 127.0.0.9 drop; }; }'`;

async function blockReplay(stage: Stage, standby: string): Promise<void> {
  const primary = stage.otherThan(standby);
  await perform(stage, primary, `sql 'set role cloudforms; create table report (); create table bulk (n int)'`);
  await perform(
    stage,
    standby,
    `sql 'alter system set max_standby_streaming_delay = -1'; reload; sleep 2
    ${leaveOpen("-c 'begin' -c 'select from report' -c 'select pg_sleep(600)'")}; sleep 2`,
  );
  await perform(stage, primary, `sql 'drop table report'; sql 'insert into bulk select generate_series(1, 200000)'`);
}

export const forgottenTransaction: RemedyCase = {
  name: 'server: a forgotten transaction blocks the writers',
  level: 'release',
  breaks: ['sessions_advance'],
  provoke: `sql 'set role cloudforms; create table locked (n int)'
    ${leaveOpen("-c 'begin' -c 'alter table locked add note text' -c '\\! sleep 600'")}; sleep 2
    for n in 1 2 3; do ${leaveOpen("-c 'insert into locked values (1)'")}; done`,
  names: /3 sessions wait for a lock of pid \d+ \(postgres in vmdb_production, migration, idle in transaction/,
  tidy: `sql 'drop table locked'`,
};

export const serverRemedies: Remedies<RegionRemedyCase> = {
  cases: [
    forgottenTransaction,
    {
      name: 'server: the role of the application may not log in',
      breaks: ['application_admitted', 'standbys_admit_application'],
      provoke: `sql 'alter role cloudforms nologin'`,
    },
    {
      name: 'server: the password of the application was changed',
      breaks: ['application_succeeds'],
      provoke: `${startApplication}; sql "alter role cloudforms password 'other'"`,
      names: /password authentication failed for user "cloudforms"/,
      tidy: stopApplication,
    },
    {
      name: 'server: the application meets a damaged page, which the switchover leaves on the standby',
      breaks: ['application_succeeds', 'no_damage_found'],
      prepare: (stage) => applyRegionFile(stage, `${stage.region.text}scan: {}\n`),
      provoke: `${startApplication}; ${damageBusyTable}`,
      names: /clients of vmdb_production have got the error: invalid page/,
      tidy: `systemctl stop application`,
      seconds: 300,
    },
    {
      name: 'server: each login waits for a name server',
      breaks: ['login_path_works'],
      provoke: `${silenceNameServer}; sql 'alter system set log_hostname = on'; reload`,
      names: /no name server answers, and log_hostname is on/,
      tidy: `nft delete table inet dns; : >/etc/resolv.conf; sql 'alter system reset log_hostname'; reload`,
    },
    {
      name: 'server: commits are unprotected, and passwords end',
      breaks: ['commits_protected', 'passwords_last', 'replication_admitted'],
      provoke: `sql "alter role cloudforms set synchronous_commit = off; alter role cloudforms valid until 'tomorrow';
        alter role replicator noreplication"`,
    },
    {
      name: 'server: hung backup jobs hold all WAL senders',
      breaks: ['replication_admitted'],
      provoke: `for _ in $(seq "$(sql "select current_setting('max_wal_senders')::int - count(*) from pg_stat_replication")"); do
        systemd-run -q --collect --uid=postgres "$bin/psql" -d replication=true -c '\\! sleep 600'; done`,
      names: /exceeds max_wal_senders/,
    },
    {
      name: 'server: a sequence ends',
      breaks: ['sequences_last'],
      provoke: `sql "create table numbered (id serial); select setval('numbered_id_seq', 2100000000)"`,
      tidy: `sql 'drop table numbered'`,
    },
    {
      name: 'server: a table was skipped',
      breaks: ['no_table_skipped'],
      provoke: `${asOwner(`${defineHalf(2)}; create table odd as select generate_series(1, 5000) n; create index on odd (half(n))`)}
        ${asOwner(`vacuum analyze odd`)}; ${asOwner(defineHalf(0))}; cfha switchover --yes`,
      names: /public.odd .*division by zero/,
      byHand: { words: /repair the cause/, repair: asOwner(defineHalf(2)) },
      tidy: asOwner('drop table odd; drop function half'),
    },
    {
      name: 'server: the transaction IDs of a database are old',
      breaks: ['transaction_ids_last'],
      provoke: `sql 'alter system set autovacuum = off'; reload; sleep 2
        sql "update pg_database set datfrozenxid = (txid_current() + 2 ^ 32 - 1.2e9)::bigint::text::xid where datname = current_database()"`,
      tidy: `sql 'alter system reset autovacuum'; reload`,
    },
    {
      name: 'server: a certificate that no standby verifies ends',
      breaks: ['certificate_lasts'],
      on: 'all',
      provoke: `${issueCertificate(9)}; sql 'alter system set ssl = on'; reload`,
      byHand: { words: /new certificate/, repair: issueCertificate(900) },
      ends: 'otherwise',
    },
    {
      name: 'server: a setting overrides the region file',
      breaks: ['server_in_order'],
      provoke: `sql "alter system set wal_sender_timeout = 0"; reload`,
      names: /overrides settings of the region file: wal_sender_timeout/,
    },
    {
      name: 'server: a slot of the standby has no client',
      breaks: ['standbys_can_return'],
      on: 'standby',
      provoke: `sql "select pg_create_physical_replication_slot('nightly_copy', true)"`,
      names: /nightly_copy/,
    },
    {
      name: 'server: a report blocks the replay',
      breaks: ['replay_in_time'],
      on: 'standby',
      provoke: blockReplay,
      tidy: `sql 'alter system reset max_standby_streaming_delay'; reload`,
    },
    {
      name: 'server: the watcher of the primary may not log in',
      breaks: ['application_measured'],
      provoke: `sed -i '/^local all postgres/s/peer/reject/' "$data/pg_hba.conf"; reload; sleep 1
        kill $(child 'postgres postgres .local')`,
    },
    {
      name: 'server: a file of the database is lost on the primary',
      breaks: ['databases_open'],
      provoke: `rm ${relationMap}`,
      names: /pg_filenode.map/,
      seconds: 300,
    },
  ],
};
