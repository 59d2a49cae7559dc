// cfha scan and cfha maintain-tables on the production database, and all jobs on tens of thousands of relations.
import { join } from 'node:path';
import { expectJob, flipByte } from '../../harness/backup/servers.ts';
import {
  expectReadingJob,
  expectRestoredContent,
  takeBackup,
  workUntilPoint,
} from '../../harness/production/backups.ts';
import { expectContent, readContent } from '../../harness/production/content.ts';
import { addLateTablespace, lateLocation, runScript, startProduction } from '../../harness/production/database.ts';
import { connectAwkward } from '../../harness/production/features.ts';
import { expectOnlyChanges } from '../../harness/production/guard.ts';
import type { ProductionCase, Stage } from '../../harness/production/stage.ts';
import { onNodeOf, startStandbyNode } from '../../harness/production/standby.ts';
import { expect } from '../../harness/waiting.ts';

async function findDamagedPages(stage: Stage): Promise<void> {
  stage.settings = { scan: { rate_mb: 1000 } };
  const primary = await startProduction(stage, {
    with: ['checksums', 'tablespaces', 'encodings', 'awkward names', 'closed database'],
    archives: false,
  });
  await addLateTablespace(primary);
  const locate = (relation: string, connect = ''): Promise<string> =>
    runScript(primary, `${connect}\nSELECT pg_relation_filepath('${relation}');`);
  await runScript(primary, 'CREATE EXTENSION amcheck; ALTER DATABASE closed_year ALLOW_CONNECTIONS true');
  const closed = await locate('totals', String.raw`\connect closed_year`);
  await runScript(primary, 'ALTER DATABASE closed_year ALLOW_CONNECTIONS false');
  const standby = await startStandbyNode(stage, primary);
  const inVolume = (name: string, path: string): string =>
    join(standby.ownVolumes, name, path.replace(/.*\/PG_/, 'PG_'));
  const damages: readonly (readonly [file: string, named: string])[] = [
    [inVolume('fast', await locate('sales.accounts')), 'shop.sales.accounts'],
    [inVolume('fast', await locate('entries', String.raw`\connect ledger`)), 'ledger.public.entries'],
    [inVolume(lateLocation, await locate('sales.returns')), 'shop.sales.returns'],
    [join(standby.data, await locate('"straßen"', String.raw`\connect western`)), 'straßen'],
    [join(standby.data, await locate('"no columns"', connectAwkward)), 'no columns'],
    [join(standby.data, closed), closed],
  ];
  const node = onNodeOf(stage, standby);
  await expectReadingJob(node, standby, { run: 'scan', says: /no damage/ });
  for (const [file, named] of damages) {
    flipByte(file, 8000);
    const output = await expectJob(node, standby, { run: 'scan', code: 3, says: /DATA_DAMAGED/ });
    expect(output.includes(named), `the scan does not name ${named}:\n${output}`);
    flipByte(file, 8000);
  }
}

/** Where a bloated queue lies: the command that connects, and the end of the statement that creates its index. */
const queues: readonly (readonly [connect: string, index: string])[] = [
  [String.raw`\connect shop`, 'TABLESPACE fast'],
  [String.raw`\connect ledger`, ''],
  [String.raw`\connect western`, ''],
  [`\\connect legacy\nSET default_transaction_read_only = off;`, ''],
  [connectAwkward, ''],
];

async function removeBloat(stage: Stage): Promise<void> {
  stage.settings = { maintenance: { tables: ['queue*'], max_commit_ms: 5000, max_archive_files: 1000 } };
  const primary = await startProduction(stage, { with: ['tablespaces', 'encodings', 'awkward names'] });
  for (const [connect, index] of queues)
    await runScript(
      primary,
      `${connect}\nCREATE TABLE queue (id int); CREATE INDEX "größe ""x""" ON queue (id) ${index};
       INSERT INTO queue SELECT generate_series(1, 20000); DELETE FROM queue WHERE id % 10 > 0; VACUUM ANALYZE queue;`,
    );
  const content = await readContent(primary);
  await expectReadingJob(stage, primary, { run: 'maintain-tables --plan', code: 3, says: /reindex/ });
  await expectOnlyChanges(stage, [primary.folder], () => expectJob(stage, primary, { run: 'maintain-tables' }));
  for (const [connect] of queues) {
    const bytes = Number(await runScript(primary, `${connect}\nSELECT pg_indexes_size('queue');`));
    expect(bytes < 100_000, `the index still has ${bytes} bytes after ${connect}`);
  }
  await expectContent(primary, content);
}

async function handleManyRelations(stage: Stage): Promise<void> {
  stage.settings = { scan: { rate_mb: 1000 }, maintenance: {} };
  const primary = await startProduction(stage, { with: ['many relations'] });
  await takeBackup(stage, primary);
  const point = await workUntilPoint(primary);
  await expectRestoredContent(stage, primary, { ...point, to: 'latest' });
  await expectJob(stage, primary, { run: 'backup prove', says: /readable/ });
  await expectJob(stage, primary, { run: 'scan', says: /no damage/ });
  await expectJob(stage, primary, { run: 'maintain-tables' });
}

export const upkeepCases: readonly ProductionCase[] = [
  { name: 'scan: a changed byte is named in each tablespace, and in odd databases', play: findDamagedPages },
  {
    name: 'maintenance: indexes shrink in odd databases, and stay in their tablespaces',
    play: removeBloat,
  },
  {
    name: 'many relations: backup, restore, prove, scan and maintenance end',
    level: 'full',
    versions: [15],
    play: handleManyRelations,
  },
];
