// pgBackRest and Barman with a server that has lost a file.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { onReleases, type ToolName } from '../../../harness/backup/releases.ts';
import { expectJob, readValue, take, type World } from '../../../harness/backup/servers.ts';
import { startArchivingPrimary, uncompressed } from '../../../harness/backup/stores.ts';
import { expect } from '../../../harness/waiting.ts';

async function keepCompleteBackup(world: World, tool: ToolName): Promise<void> {
  const primary = await startArchivingPrimary(world, { tool, lines: uncompressed[tool] });
  const [complete] = /^\d{8}\S+/m.exec(await take(world, primary)) ?? [];
  rmSync(join(primary.data, await readValue(primary, "pg_relation_filepath('rows')")));
  for (let n = 0; n < 2; n++)
    await expectJob(world, primary, { run: 'backup take --full', code: 1, says: /public\.rows has no file/ });
  if (tool === 'pgbackrest')
    await expectJob(world, primary, { run: 'backup check', code: 3, says: /lacks data.*public\.rows has no file/ });
  const list = await expectJob(world, primary, { run: 'backup list' });
  expect(complete !== undefined && list.includes(complete), `the complete backup has expired: ${list}`);
}

export const toolDamageCases = (['pgbackrest', 'barman'] as const).flatMap((tool) =>
  onReleases({
    tool,
    releases: ['installed'],
    name: 'a lost file fails the backup, and expires none',
    play: (world) => keepCompleteBackup(world, tool),
  }),
);
