// Backups, the archive, maintenance and scans from the administrator's host.
import assert from 'node:assert/strict';
import { untilPrimary, withArchive } from '../../../harness/region/kinds/jobs.ts';
import { sqlOn } from '../../../harness/region/several.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { cfha } from './call.ts';

async function takeBackup(stage: Stage, primary: string): Promise<void> {
  const listBackups = () => stage.must(primary, ['ls', '/srv/wal/backups']);
  const before = await listBackups();
  assert.match((await cfha(stage, 'backup take FILE --plan --json')).stdout, /^\{"event":"plan"/);
  assert.equal(await listBackups(), before);
  await cfha(stage, 'backup take --json');
  assert.notEqual(await listBackups(), before);
}

/** The target lies in the WAL segment that the primary has not archived yet. */
async function restoreLastCommits(stage: Stage, primary: string): Promise<void> {
  await sqlOn(stage, primary, 'create table dropped as select 1 as n');
  const to = await sqlOn(stage, primary, 'select pg_current_wal_lsn()');
  await sqlOn(stage, primary, 'drop table dropped');
  const into = `${stage.paths.home}/restored`;
  await cfha(stage, `backup restore FILE --to ${to} --into ${into} --json`);
  await stage.must(primary, ['test', '-s', `${into}/PG_VERSION`]);
  const database = await sqlOn(stage, primary, 'select current_database()');
  await cfha(stage, `backup restore-table FILE dropped --database ${database} --json`);
  assert.equal(await sqlOn(stage, primary, 'table dropped_restored'), '1');
}

async function runEach(stage: Stage, lines: readonly string[]): Promise<void> {
  for (const line of lines) await cfha(stage, `${line} --json`);
}

async function runJobs(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  await takeBackup(stage, primary);
  await Promise.all([
    runEach(stage, ['backup list', 'wal status FILE', 'wal prune', 'maintain-tables --plan']),
    runEach(stage, ['backup check', 'backup prove FILE', 'scan']),
  ]);
  await restoreLastCommits(stage, primary);
}

export const jobsCase: RegionCase = {
  name: 'from admin: backup, wal, maintenance and scan, and a restore of the last commits',
  level: 'full',
  from: 'bootstrapped',
  play: (plain) => withArchive(plain, `${plain.region.text}backup: {}\nmaintenance: {}\n`, runJobs),
};
