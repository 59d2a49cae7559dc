// A region from the backups of pgBackRest and Barman.
import { appendFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onReleases, type ToolName } from '../../../harness/backup/releases.ts';
import { archiveAll, take, type World } from '../../../harness/backup/servers.ts';
import { startArchivingPrimary } from '../../../harness/backup/stores.ts';
import { sql, stop } from '../../../harness/postgres/instance.ts';
import { readContent } from '../../../harness/production/content.ts';
import { addRegion } from '../../../harness/production/restored-region.ts';
import { expectNotes } from '../../../harness/production/source-move.ts';

async function restoreFromTool(world: World, tool: ToolName): Promise<void> {
  const original = await startArchivingPrimary(world, { tool });
  writeFileSync(join(original.data, 'cfha.conf'), '# cfha region dc1\nport = 5432\n');
  appendFileSync(join(original.data, 'postgresql.conf'), "include_if_exists 'cfha.conf'\n");
  await take(world, original);
  await sql(original, 'insert into rows select generate_series(1, 1000)');
  const content = await readContent(original);
  await archiveAll(original);
  await stop(original, 'immediate');
  rmSync(original.data, { recursive: true });
  const region = addRegion(world);
  const postgres = { source: { backup: { [tool]: 'dc1' } } };
  const archive = { archive_command: `/usr/bin/${tool} dc1 %p`, restore_command: '/bin/false %f %p' };
  const sharing = await region.preflight({ name: 'test', postgres: { ...postgres, archive } });
  expectNotes(sharing, [/^COPY_SHARES_ARCHIVE: .* of the region dc1/]);
  expectNotes(await region.preflight({ postgres }), [/^BACKUP_PLANNED/]);
  await region.build({ postgres });
  await region.start();
  await region.expectContent(content);
}

export const restoredRegionCases = (['pgbackrest', 'barman'] as const).flatMap((tool) =>
  onReleases({
    tool,
    name: 'source.backup builds a region from the store',
    releases: ['installed'],
    play: (world) => restoreFromTool(world, tool),
  }),
);
