// A region with the newest PostgreSQL on Debian unstable, with uutils and sudo-rs.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { supportedVersions } from '../../../lib/postgres/versions.ts';
import { root } from '../../harness/checkout.ts';
import { makePackages } from '../../harness/packages/packages.ts';
import { newestPlatform as platform } from '../../harness/platforms/platforms.ts';
import { regionSteps, type Step } from '../../harness/platforms/steps.ts';
import { withDisks } from '../../harness/region/disks.ts';
import { applyRegionFile, untilPrimary } from '../../harness/region/kinds/jobs.ts';
import { withRegionFile, type Stage } from '../../harness/region/stage.ts';
import { sql } from '../../harness/region/words.ts';
import { casesOf } from '../../harness/suite/chain.ts';
import { onTestbed } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';

const repository = '{ directory: /srv/backups, mount: { from: /dev/backups, type: ext4 }, key: { file: backup.key } }';

async function backUpAndRestore(stage: Stage): Promise<void> {
  const cfha = (word: string, ...options: readonly string[]): Promise<string> =>
    stage.must('admin', [stage.cfha, 'backup', word, stage.region.path, ...options, '--yes']);
  const ask = async (text: string): Promise<string> => (await sql(stage, await untilPrimary(stage), text)).trim();
  await ask('create table rows as select 1 as n');
  await cfha('take');
  await ask('insert into rows values (2)');
  // pgBackRest records the end of a backup in whole seconds.
  const to = await ask('select clock_timestamp() from pg_sleep(2)');
  await ask('delete from rows');
  await cfha('restore-region', `--to=${to}`, '--accept-loss');
  assert.equal(await ask('select sum(n) from rows'), '3');
  await cfha('restore-region', '--accept');
}

function useRepository(plain: Stage): Promise<void> {
  return withDisks(plain.testbed, async ({ make, install }) => {
    const disk = await make({ name: 'backups', size: '30G', filesystem: [] });
    for (const node of plain.nodes) await install(node, disk, 'backups');
    writeFileSync(join(plain.region.folder, 'backup.key'), randomUUID(), { mode: 0o600 });
    await backUpAndRestore(await applyRegionFile(plain, `${plain.region.text}backup: { repository: ${repository} }\n`));
  });
}

function adaptStage(stage: Stage): Stage {
  const text = stage.region.text
    .replace('postgres:\n', `$&  version: ${supportedVersions.to}\n`)
    .replace('failover: normal', 'failover: safe, failure_timeout: 20');
  return platform.adapt(withRegionFile(stage, 'newest.yaml', text));
}

const context = { platform, buildPackages: () => makePackages(root) };
const chain: readonly Step[] = [
  ...regionSteps.filter(({ isInGate }) => isInGate),
  { name: 'backup and restore with pgBackRest', play: useRepository },
];
const steps = chain.map(({ name, play }) => ({
  name,
  play: async (stage: Stage) => stage.say((await play(adaptStage(stage), context)) ?? ''),
}));

await runSuite({
  cases: casesOf({ name: platform.name, level: 'full', steps }),
  play: onTestbed({ name: 'newest', suite: platform.suite, mode: 'sync' }),
});
