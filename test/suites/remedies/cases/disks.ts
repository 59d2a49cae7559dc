// Disks that fill. Each is a small file system of the node's own.
import { perform } from '../../../harness/outages/fault.ts';
import { applyRegionFile } from '../../../harness/region/kinds/jobs.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import type { Remedies } from '../case.ts';
import type { RegionRemedyCase } from '../region.ts';

const mountSmall = (path: string, size: string): string =>
  `mkdir -p ${path}; mount -t tmpfs -o size=${size} tmpfs ${path}`;
const fill = (path: string): string => `head -c 999M /dev/zero 2>&1 >${path} | grep -q 'No space'`;

async function fillTablespace(stage: Stage, primary: string): Promise<void> {
  for (const node of stage.nodes)
    await perform(stage, node, `${mountSmall('/srv/space', '80m')}; install -d -o postgres /srv/space/tables`);
  await perform(
    stage,
    primary,
    `sql "create tablespace small location '/srv/space/tables'"; ${fill(`"/srv/space/it's a dump.sql"`)}`,
  );
}

/** The standby gets a small disk for its WAL, on which a slot keeps all that the primary writes. */
async function retainWal(stage: Stage, standby: string): Promise<void> {
  const primary = stage.otherThan(standby);
  await stage.must(primary, ['cfha', 'standby', standby, '--yes']);
  await perform(
    stage,
    standby,
    `${mountSmall('/srv/wal', '500m')}; mv "$data/pg_wal" /srv/wal/; ln -s /srv/wal/pg_wal "$data/pg_wal"; chown -h postgres: "$data/pg_wal"`,
  );
  await stage.must(primary, ['cfha', 'unstandby', standby, '--yes']);
  await perform(stage, standby, `sql "select pg_create_physical_replication_slot('nightly_copy', true)"`);
  const readUsed = async () => Number(/\d+/.exec(await stage.must(standby, ['df', '--output=pcent', '/srv/wal']))?.[0]);
  while ((await readUsed()) < 91)
    await perform(stage, primary, `sql "select pg_logical_emit_message(true, 'x', 'y'), pg_switch_wal()"; sleep 0.3`);
}

export const diskRemedies: Remedies<RegionRemedyCase> = {
  cases: [
    {
      name: 'disk: a dump fills the tablespace of the primary',
      breaks: ['tables_can_grow', 'disks_usable'],
      provoke: fillTablespace,
      names: /\/srv\/space\/it's a dump.sql has \d+/,
      tidy: `sql 'drop tablespace small'`,
    },
    {
      name: 'disk: a deleted file that a process holds open',
      level: 'release',
      breaks: ['disks_usable'],
      on: 'standby',
      provoke: `${mountSmall('/tmp', '64m')}; ${fill('/tmp/held')}
        systemd-run -q --collect --unit=holder sh -c 'exec 7>>/tmp/held; rm /tmp/held; exec sleep 900'`,
      names: /a deleted file that process \d+ holds open/,
      tidy: 'systemctl stop holder; umount --lazy /tmp',
    },
    {
      name: 'disk: a slot fills the WAL disk of the standby',
      breaks: ['disks_have_room'],
      on: 'standby',
      prepare: (plain) =>
        applyRegionFile(
          plain,
          plain.region.text.replace(
            'postgres:\n',
            '$&  settings: { wal_keep_size: 64MB, max_wal_size: 128MB, min_wal_size: 32MB }\n',
          ),
        ),
      provoke: retainWal,
      names: /which the unused slot nightly_copy retains/,
    },
  ],
};
