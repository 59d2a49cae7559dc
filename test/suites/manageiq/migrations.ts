// Upgrades of the application, by ManageIQ's protocol.
import { mustFeed } from '../../harness/feed/command.ts';
import type { World } from '../../harness/feed/servers.ts';
import type { Case } from '../../harness/suite/case.ts';
import { deploy } from './application/deployment.ts';
import { migrate, subscribe, type Migration } from './application/replication.ts';
import { untilEqual, whileWriting } from './application/rows.ts';

/** A column's values move to a new column, the old column is dropped, and a table is created. */
const release: readonly Migration[] = [
  { version: '1', schema: 'alter table miq_servers add capabilities jsonb' },
  { version: '2', data: (mine) => `update miq_servers set capabilities = to_jsonb(has_disk_library) where ${mine}` },
  { version: '3', schema: 'alter table miq_servers drop has_disk_library' },
  {
    version: '4',
    schema: 'create table workflows (id bigserial primary key, name varchar)',
    data: () => "insert into workflows (name) values ('provision')",
  },
];

async function upgradeAfterTakeOver(world: World): Promise<void> {
  const feed = await deploy(world);
  await subscribe(feed.global, feed.region);
  await mustFeed(feed, 'init', '--yes');
  await migrate(feed.region, release);
  await whileWriting(feed.regions, () => migrate(feed.global, release));
  for (const table of ['miq_servers', 'vms', 'workflows', 'metric_rollups']) await untilEqual(feed, table);
  await mustFeed(feed, 'verify');
}

export const migrationCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'F1 a feed that ManageIQ made follows an upgrade without a pause',
    play: upgradeAfterTakeOver,
  },
];
