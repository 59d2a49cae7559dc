// Faults of what a region does besides its failover: scans, backups, slots, feeds and readers.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { perform } from '../../../harness/outages/fault.ts';
import { applyRegionFile, archivePlace, withArchive, withArchiveDisk } from '../../../harness/region/kinds/jobs.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { offerPackages } from '../../../harness/testbed/disks/packages.ts';
import { vipAddress } from '../../../harness/testbed/layout.ts';
import { waitFor } from '../faults.ts';
import type { Remedies } from '../case.ts';
import type { RegionRemedyCase } from '../region.ts';

const addKeys = (keys: string) => (stage: Stage) => applyRegionFile(stage, stage.region.text + keys);

const decodeLogically = (stage: Stage): Promise<Stage> =>
  applyRegionFile(stage, stage.region.text.replace('  clients:', '  settings: { wal_level: logical }\n$&'));

const createSlot = `sql "select pg_create_logical_replication_slot('cdc', 'pgoutput')"
  ${waitFor('cibadmin --query | grep -q \'slots" value="cdc"\'')}`;

/** The block is not in the buffers of a server that has restarted since, nor written again. */
async function damageTable(stage: Stage, node: string): Promise<void> {
  const create = `sql 'create table kept as select generate_series(1, 50000)'; sql 'vacuum freeze kept'; sql checkpoint`;
  for (const one of stage.nodes)
    await perform(stage, one, `[ "$(sql 'select pg_is_in_recovery()')" = t ] || { ${create}; }`);
  await perform(
    stage,
    node,
    `${waitFor(`[ "$(sql 'select count(*) from kept')" = 50000 ]`)}; sleep 1; sql checkpoint
    printf X | dd of="$data/$(sql "select pg_relation_filepath('kept')")" bs=1 seek=8100 conv=notrunc; ! cfha scan`,
  );
}

/** The region is its own global database. The service has nothing to repair, and only its life matters. */
function addFeed(stage: Stage): Promise<Stage> {
  const { folder, passwords, text } = stage.region;
  const server = { host: vipAddress, user: 'cloudforms', database: 'vmdb_production' };
  const feed = { passfile: 'feed.pgpass', global: server, regions: [{ number: 10, ...server }] };
  writeFileSync(join(folder, 'feed.pgpass'), `*:*:*:*:${passwords.cloudforms.secret}\n`, { mode: 0o600 });
  writeFileSync(join(folder, 'feed.yaml'), JSON.stringify(feed));
  return applyRegionFile(stage, `${text}feed: { file: feed.yaml }\n`);
}

/** Both nodes have the same disk at /srv/wal. */
async function withRepository(plain: Stage, play: (stage: Stage) => Promise<void>): Promise<void> {
  const wanted = { suite: 'bookworm', names: ['pgbackrest', 'zstd'] } as const;
  await Promise.all(plain.nodes.map((node) => offerPackages(plain.testbed.layout, node, wanted)));
  const key = `key: { file: ${plain.region.passwords.replicator.file} }`;
  const keys = `packages: install\nbackup: { repository: { ${archivePlace}, ${key} } }\n`;
  return withArchiveDisk(plain, async () => play(await addKeys(keys)(plain)));
}

/** The directory `other` is not the region's, and must stay root's. */
const giveToRoot = (files: string): string =>
  `cd /srv/wal; mkdir -m 700 other; chown root: ${files}; cd /; sql 'create table late (); select pg_switch_wal()'`;
const expectOtherKept = '[ "$(stat -c %U /srv/wal/other)" = root ]';

export const serviceRemedies: Remedies<RegionRemedyCase> = {
  cases: [
    {
      name: 'a page of the primary is damaged',
      breaks: ['no_damage_found'],
      prepare: addKeys('scan: {}\n'),
      provoke: damageTable,
      names: /kept has a damaged page/,
      seconds: 300,
    },
    {
      name: 'the daily scan lacks a program',
      breaks: ['no_scan_failed'],
      prepare: addKeys('scan: {}\n'),
      on: 'standby',
      provoke: 'chmod -x "$bin/pg_waldump"; ! systemctl start cfha-scan',
      byHand: { words: /repair that cause/, repair: 'chmod +x "$bin/pg_waldump"' },
    },
    {
      name: 'the timer of the backups has not run for days',
      breaks: ['no_backup_overdue'],
      within: (stage, play) => withArchive(stage, `${stage.region.text}backup: {}\n`, play),
      on: 'all',
      provoke: `systemctl stop cfha-backup.timer; then=$(date -d '3 days ago' +%s)
        crm_attribute --node "$node" --name cfha-backup --update "$then $then ok"`,
      names: /the last backup is too old/,
    },
    {
      name: 'root owns the info files of the repository',
      breaks: ['server_in_order'],
      within: withRepository,
      provoke: giveToRoot('*/dc1/*.info*'),
      names: /cannot archive WAL.*archive\.info/,
      tidy: expectOtherKept,
    },
    {
      name: 'root owns the mark of the archive',
      breaks: ['server_in_order'],
      within: (stage, play) => withArchive(stage, stage.region.text, play),
      provoke: giveToRoot('cfha-archive.json'),
      names: /cannot archive WAL.*cfha-archive\.json/,
      tidy: expectOtherKept,
    },
    {
      name: 'a failover loses the slot of a consumer',
      breaks: ['no_changes_missed'],
      prepare: decodeLogically,
      provoke: async (stage, node) => {
        await perform(stage, node, createSlot);
        await stage.testbed.power('off', node);
      },
      names: /has lost the replication slots cdc/,
      seconds: 300,
    },
    {
      name: 'the repair service of the feed is stopped',
      breaks: ['no_feed_repair_failed'],
      prepare: addFeed,
      on: 'standby',
      provoke: 'systemctl stop cfha-feed',
      names: /the repair service on db\d does not run/,
    },
    {
      name: 'a consumer reads a slot that lacks the option failover',
      breaks: ['slots_protected'],
      suite: 'trixie',
      prepare: (stage) =>
        applyRegionFile(stage, stage.region.text.replace('user: replicator', '$&, logical_slots: synchronised')),
      provoke: `sql 'create publication everything'
        systemd-run --uid postgres "$bin/pg_recvlogical" --dbname vmdb_production --slot cdc --plugin pgoutput --create-slot \\
          --start --no-loop --file /dev/null --option proto_version=1 --option publication_names=everything`,
      names: /would lose the replication slots cdc/,
    },
    {
      name: 'a reader is left in standby',
      breaks: ['readers_fit'],
      nodes: 3,
      prepare: (stage) => applyRegionFile(stage, stage.region.text.replace('{ name: db3, ', '$&role: reader, ')),
      provoke: 'pcs node standby db3',
      names: /db3 is in standby/,
    },
  ],
};
