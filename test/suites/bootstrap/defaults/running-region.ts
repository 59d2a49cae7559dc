// A region of 1.3.0 whose file has none of the keys that have a new default. It follows the steps of CHANGELOG.md.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseDocument } from 'yaml';
import { buildReleaseWithoutKeys, listPrintedKeys } from '../../../harness/packages/missing-keys.ts';
import { untilPrimary } from '../../../harness/region/kinds/jobs.ts';
import { withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { expectKept, survive } from '../../../harness/region/survived.ts';
import { shell, sql } from '../../../harness/region/words.ts';
import { whileUndisturbed, whileWriting } from '../../../harness/region/writing.ts';
import { vipAddress } from '../../../harness/testbed/layout.ts';
import { untilFits } from '../../../harness/waiting.ts';
import { isRowReadable } from './clients.ts';
import { expectExit } from './commands.ts';

/** The keys are paths with dots. Undefined removes a key. */
function withKeys(stage: Stage, keys: Readonly<Record<string, unknown>>): Stage {
  const file = parseDocument(stage.region.text);
  for (const [path, value] of Object.entries(keys))
    if (value === undefined) file.deleteIn(path.split('.'));
    else file.setIn(path.split('.'), value);
  return withRegionFile(stage, 'running.yaml', file.toString());
}

async function describeRegion(stage: Stage): Promise<string> {
  const primary = await untilPrimary(stage);
  const settings =
    "select name, setting from pg_settings where name ~ '^(ssl|synchronous_standby_names|restart_after_crash)$'";
  const parameters = await shell(
    stage,
    primary,
    `cibadmin --query --xpath "//primitive[@id='postgresql']/instance_attributes"`,
  );
  return `${parameters}${await sql(stage, primary, settings)}${await shell(stage, primary, `cat ${stage.paths.data}/pg_hba.conf`)}`;
}

async function upgrade(stage: Stage): Promise<Stage> {
  const before = await describeRegion(stage);
  await expectExit(stage, 0, 'upgrade-cfha', '--yes');
  await expectExit(stage, 3, 'bootstrap', '--check');
  assert.equal(await describeRegion(stage), before);
  const keys = listPrintedKeys(await expectExit(stage, 2, 'apply', '--restart', '--yes'));
  assert.partialDeepStrictEqual(keys, {
    'postgres.replication.mode': 'async',
    'postgres.replication.max_lag': 'none',
    tls: 'none',
    backup: 'none',
  });
  const kept = withKeys(stage, keys);
  await expectExit(kept, 0, 'apply', '--yes');
  await expectExit(kept, 0, 'bootstrap', '--check');
  assert.equal(await describeRegion(kept), before);
  const readStatus = () => stage.on('admin', [stage.cfha, 'status', kept.region.path]);
  const { stdout } = await untilFits('the region is healthy', readStatus, ({ code }) => code === 0);
  assert.match(stdout, /Backups: +none[^]*TLS: +none/);
  return kept;
}

const connectsWithoutTls = async ({ on, region }: Stage): Promise<boolean> => {
  const psql = `PGPASSWORD=$(cat "$1") psql -XAtq 'host=${vipAddress} user=cloudforms dbname=vmdb_production sslmode=disable' -c 'select 1'`;
  return (await on('admin', ['sh', '-c', psql, 'psql', region.passwords.cloudforms.file])).code === 0;
};

export async function upgradeAndHarden(bare: Stage): Promise<void> {
  rmSync(join(bare.region.folder, 'dc1-tls'), { recursive: true, force: true });
  const least = withKeys(bare, {
    'postgres.replication.mode': undefined,
    'postgres.replication.max_lag': undefined,
    tls: undefined,
    backup: undefined,
    verify: undefined,
  });
  await expectExit({ ...least, cfha: buildReleaseWithoutKeys() }, 0, 'bootstrap');
  let kept = least;
  await whileUndisturbed(least, 'the upgrade', async () => (kept = await upgrade(least)));
  assert.equal(await isRowReadable(kept), true);

  const plainClients = [{ type: 'host', database: 'vmdb_production', role: 'cloudforms', address: '10.77.0.0/24' }];
  const safe = { 'postgres.replication.mode': 'sync', tls: { issue: 'internal' } };
  const both = withKeys(kept, { ...safe, 'postgres.access': plainClients });
  await whileWriting(both, 'sync and TLS', () => expectExit(both, 0, 'apply', '--restart', '--yes'));
  assert.equal(await connectsWithoutTls(both), true);
  const strict = withKeys(both, { 'postgres.access': undefined });
  await whileUndisturbed(strict, 'the end of clear text', () => expectExit(strict, 0, 'apply', '--yes'));
  assert.deepEqual([await connectsWithoutTls(strict), await isRowReadable(strict)], [false, false]);
  assert.equal(await sql(strict, await untilPrimary(strict), 'select sync_state from pg_stat_replication'), 'sync\n');
  expectKept(await survive(strict, (primary) => strict.testbed.power('off', primary)));
}
