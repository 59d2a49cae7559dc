// Each reader of an archive in which plain and compressed segments alternate.
import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isSegmentName } from '../../../lib/postgres/wal/wal-files.ts';
import {
  archiveAll,
  asPostgres,
  expectJob,
  flipByte,
  readValue,
  startPrimary,
  take,
  type World,
} from '../../harness/backup/servers.ts';
import { setArchiveCommand, sql, type Instance } from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { addRow, expectRestore } from '../../harness/backup/points.ts';

async function setCompression({ cfha, archive }: World, primary: Instance, compression: string): Promise<void> {
  await archiveAll(primary);
  const command = `CFHA_WAL_AHEAD=on ${cfha} wal archive %p %f --directory ${archive} --compression ${compression}`;
  await setArchiveCommand(primary, command);
}

const findCurrentSegment = (primary: Instance): Promise<string> =>
  readValue(primary, 'pg_walfile_name(pg_current_wal_lsn())');

const listCompressed = ({ archive }: World): string[] =>
  readdirSync(archive).filter((name) => isSegmentName(name) && statSync(join(archive, name)).size < 1 << 20);

async function readMixedArchive(world: World): Promise<void> {
  const primary = await startPrimary(world, 'autovacuum = off\nwal_keep_size = 0');
  await setCompression(world, primary, 'zstd');
  await take(world, primary);
  await setCompression(world, primary, 'none');
  await addRow(primary);
  const plain = await findCurrentSegment(primary);
  await setCompression(world, primary, 'zstd');
  await sql(primary, 'create table lost as select generate_series(1, 30000) as n');
  const point = await addRow(primary);
  await addRow(primary);
  await sql(primary, 'drop table lost');
  const drop = await findCurrentSegment(primary);
  await setCompression(world, primary, 'none');
  await archiveAll(primary);
  await sql(primary, 'checkpoint');
  const compressed = listCompressed(world);
  assert(compressed.includes(drop) && !compressed.includes(plain), `compressed: ${compressed.join(' ')}`);
  assert(!readdirSync(join(primary.data, 'pg_wal')).includes(drop), 'the search could read the DROP in pg_wal');

  const status = asPostgres(
    world.cfha,
    'wal',
    'status',
    '--json',
    '--directory',
    world.archive,
    '--data',
    primary.data,
  );
  assert.partialDeepStrictEqual(JSON.parse(status), { compressed: compressed.length, code: 0 });
  await expectJob(world, primary, { run: 'backup check' });
  await expectRestore(world, primary, point);
  await expectJob(world, primary, { run: 'backup restore-table lost', says: /has the 30000 rows/ });

  flipByte(join(world.archive, drop), 200);
  const says = new RegExp(`${drop}.* is damaged: the file cannot be decompressed`);
  await expectJob(world, primary, { run: 'backup check', code: 3, says });
  await expectJob(world, primary, { run: 'backup restore --to latest --temporary', code: 1, says });
}

export const compressionCases: readonly Case<World>[] = [
  {
    name: 'a mixed archive is checked, restored to a time and searched for a DROP; a damaged compressed segment is found',
    level: 'release',
    play: readMixedArchive,
  },
];
