// With --plan, a command names its work and writes nothing. The commands that need several hosts have this test in
// their own suites.
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  buildBackupsPath,
  formatBackupDescription,
  readBackupCatalog,
} from '../../../../backup/wal/archive-contents/backups.ts';
import { recordedRegion } from '../../../harness/region/kinds/recorded.ts';
import { archiveAll, makeWorld, startPrimary, stopWorld, take, type World } from '../../../harness/backup/servers.ts';
import { bloatSql } from '../../../harness/postgres/bloat.ts';
import { sql } from '../../../harness/postgres/instance.ts';
import { expectOnlyPlan, measureWrites, stracePackage } from '../../../harness/postgres/only-plan.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { onServers } from '../../../harness/suite/on-servers.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { cfha, healthyCib, onRecordedNode, setCib, withoutNetwork } from '../../../harness/backup/recorded-node.ts';
import { regionCalls } from './region-calls.ts';

const plan = ({ servers }: World, line: string, says: RegExp): Promise<void> =>
  expectOnlyPlan({ servers, prefix: withoutNetwork }, [cfha, ...line.split(' ')], says);

/**
 * Runs a command without --plan and --yes, and returns its output. Each of `seen` shows that the measurement finds such
 * a write.
 */
async function change({ servers }: World, line: string, ...seen: readonly RegExp[]): Promise<string> {
  const { stdout, writes } = await measureWrites({ servers, prefix: withoutNetwork }, [cfha, ...line.split(' ')]);
  for (const pattern of seen) assert.match(writes.join('\n'), pattern);
  return stdout;
}

async function planRegionChanges(world: World): Promise<void> {
  for (const [line, cib] of regionCalls) {
    setCib(world, cib);
    await plan(world, line, /^\{"event":"plan","plan":\[".*\}\n$/);
  }
}

async function planArchiveChanges(world: World): Promise<void> {
  const primary = await startPrimary(world);
  const init = `wal init --data ${primary.data} --directory ${world.root}/new`;
  await plan(world, init, /new\/cfha-archive\.json, which marks the archive of system \d+/);
  await change(world, init, /^mkdir/m, /^rename/m);
  await plan(world, init, /"nothing"/);

  await archiveAll(primary);
  const [old = ''] = readdirSync(world.archive).toSorted();
  utimesSync(join(world.archive, old), 5, 5);
  await archiveAll(primary);
  await sql(primary, 'checkpoint');
  const prune = `wal prune --data ${primary.data} --directory ${world.archive}`;
  await plan(world, prune, new RegExp(`"names":\\["${old}"`));
  await change(world, prune, new RegExp(`^unlink.*${old}`, 'm'));
}

/** Returns the IDs of the backups, which have now ended a month earlier. */
function ageBackups({ archive }: World): readonly string[] {
  return readBackupCatalog(archive).backups.map((backup) => {
    const text = formatBackupDescription({ ...backup, endedMs: backup.endedMs - 30 * 86_400_000 });
    writeFileSync(join(buildBackupsPath(archive), backup.id, 'backup.json'), text);
    return backup.id;
  });
}

async function planJobs(world: World): Promise<void> {
  const primary = await startPrimary(world);
  setCib(world, healthyCib);
  world.settings = {
    resource: 'postgresql',
    backup: { scratch: world.root, from: 'primary' },
    maintenance: { tables: ['queue'] },
  };
  await take(world, primary);
  await take(world, primary);
  const [first = '', second = ''] = ageBackups(world);
  const settings = `--settings ${primary.folder}.json`;
  const steps = new RegExp(`expired backup ${first}[^"]*","take a full backup of ${primary.data}`);
  await plan(world, `backup take ${settings}`, steps);
  await plan(world, `backup run ${settings}`, steps);
  await plan(world, `backup prove ${settings}`, new RegExp(`restore the backup ${second} .*/cfha-proof`));
  await plan(
    world,
    `backup restore --to latest --into ${world.root}/new ${settings}`,
    new RegExp(`marker.*${second}.*/new`),
  );
  const taken = await change(
    world,
    `backup take --json ${settings}`,
    new RegExp(`^rename.*${first}`, 'm'),
    /^server/m,
    /crm_attribute/,
  );
  assert.match(taken, /^\{"id":.*\}\n$/);

  await sql(primary, `${bloatSql}; alter table queue set (autovacuum_vacuum_scale_factor = 0.02)`);
  await sql(primary, 'vacuum analyze queue');
  await plan(world, `maintain-tables ${settings}`, /"plan":\[.*reindex.*queue; x/);
}

async function planHostChanges(world: World): Promise<void> {
  mkdirSync('/etc/systemd/system', { recursive: true });
  await plan(world, 'watcher --install', /enable and restart cfha-measure/);
  const install = `serve --install --socket ${world.root}`;
  await plan(world, install, /write .*cfha-serve\.service, .*cfha-status\.service/);
  await change(world, install, /"systemctl", "restart", "cfha-serve/);
  await plan(world, 'serve --uninstall', /remove .*cfha-serve\.service/);
  await change(world, 'serve --uninstall', /^unlink.*cfha-serve\.service/m);

  for (const name of ['fencing', 'replication', 'owner'])
    writeFileSync(join(world.root, `${name}.password`), 'secret\n', { mode: 0o600 });
  const file = join(world.root, 'region.yaml');
  writeFileSync(file, JSON.stringify({ ...recordedRegion, tls: { issue: 'internal' } }));
  await plan(world, `certificates ${file} --new-ca`, /create a CA in .*dc1-tls/);
  await change(world, `certificates ${file} --new-ca`, /O_CREAT/);
  await plan(world, `certificates ${file} --renew`, /dc1-tls\/db2\.pem/);
}

function declareCase(name: string, commands: readonly string[], work: (world: World) => Promise<void>): Case<World> {
  return {
    name,
    level: 'release',
    covers: commands.map((command) => `${command} --plan`),
    play: (world) => onRecordedNode(world, work),
  };
}

const cases = [
  declareCase(
    'the plans for a running region write nothing',
    regionCalls.map(([line]) => line.replace(/ .*/, '')),
    planRegionChanges,
  ),
  declareCase('the plans for the archive write nothing', ['wal init', 'wal prune'], planArchiveChanges),
  declareCase(
    'the plans of the jobs write nothing',
    ['backup take', 'backup run', 'backup prove', 'backup restore', 'maintain-tables'],
    planJobs,
  ),
  declareCase(
    'the plans for units and certificates write nothing',
    ['watcher', 'serve', 'certificates'],
    planHostChanges,
  ),
];

const play = onServers({
  prefix: '/var/tmp/cfp-',
  packages: { ...stracePackage, systemd: '/usr/bin/systemd-analyze' },
  jobs: 1,
  open: makeWorld,
  close: stopWorld,
});
// All cases mount over the same directories, so --jobs does not apply.
await runSuite({ cases, play: (chosen, options) => play(chosen, { ...options, jobs: 1 }) });
