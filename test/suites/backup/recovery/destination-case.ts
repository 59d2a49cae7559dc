// Where a restore may put its data.
import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expectJob, makeFolder, startPrimary, take, type World } from '../../../harness/backup/servers.ts';
import { sql, stop } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';

async function refuseLiveDirectories(world: World): Promise<void> {
  const primary = await startPrimary(world);
  const [volume, link] = [join(world.root, 'volume'), join(world.root, 'link')];
  makeFolder(volume);
  symlinkSync(primary.data, link);
  await sql(primary, `create tablespace volume location '${volume}'`);
  await take(world, primary);
  const restore = 'backup restore --to latest --into';
  for (const directory of [primary.data, link, volume, world.archive])
    await expectJob(world, primary, { run: `${restore} ${directory}/new/data`, code: 1, says: /is inside/ });
  await stop(primary, 'fast');
  rmSync(primary.data, { recursive: true });
  await expectJob(world, primary, { run: `${restore} ${primary.data}` });
}

export const destinationCase: Case<World> = {
  level: 'full',
  name: 'destination: the live data and the archive are refused, and the place of lost data is not',
  play: refuseLiveDirectories,
};
