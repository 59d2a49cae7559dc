// A region that cannot be repaired does not hold up the others.
import assert from 'node:assert/strict';
import { expectExit, mustFeed, runFeed } from '../../harness/feed/command.ts';
import type { World } from '../../harness/feed/servers.ts';
import { sql } from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { createLogins, startFeed } from './servers.ts';

async function repairBesidePausedRegion(world: World): Promise<void> {
  const feed = await startFeed(world, 15, { count: 2 });
  const listRegionsWithRows = () => sql(feed.global, 'select distinct (id / 1000000000000)::int as region from t2');
  await createLogins(feed);
  await mustFeed(feed, 'init', '--yes');
  await mustFeed(feed, 'pause', '--region', '10', '--yes');
  await sql(feed.global, 'delete from t2');
  await expectExit(runFeed(feed, 'repair', '--region', '10', '--yes'), 1, 'region 10 is paused');
  await expectExit(runFeed(feed, 'repair', '--plan'), 1, 'region 20: t2');
  assert.deepEqual(await listRegionsWithRows(), []);
  await expectExit(runFeed(feed, 'repair', '--yes'), 1, 'region 10 is paused');
  assert.deepEqual(await listRegionsWithRows(), [{ region: 20 }]);
}

export const pausedRegionCase: Case<World> = {
  name: 'repair leaves out a paused region, repairs the other, and exits with 1',
  level: 'full',
  play: repairBesidePausedRegion,
};
