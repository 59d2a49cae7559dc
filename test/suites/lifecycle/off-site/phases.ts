// What happens to a region with backups in S3.
import { join } from 'node:path';
import { ensureSecret, type S3Server } from '../../../harness/backup/s3.ts';
import { expectEqual } from '../../../harness/bootstrap/goals.ts';
import { exposed, placesWith } from '../../../harness/bootstrap/secrets.ts';
import { expectNone, listDifferences, unloggedRows, type Content } from '../../../harness/production/content.ts';
import type { Disks } from '../../../harness/region/disks.ts';
import { runUntil, untilPrimary } from '../../../harness/region/kinds/jobs.ts';
import { sqlOn } from '../../../harness/region/several.ts';
import { expectBootstrap, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { waitForPrimary } from '../../../harness/region/until.ts';
import { killPostmaster, shell, whileFailuresLast } from '../../../harness/region/words.ts';
import { offerPackages } from '../../../harness/testbed/disks/packages.ts';
import { adminAddress } from '../../../harness/testbed/layout.ts';
import { expect, untilFits } from '../../../harness/waiting.ts';
import { createProduction, makeVolumes, productionSettings, readNodeContent, workOneRound } from '../fixture.ts';

export const s3Host = 's3.test';

/** `plain`: the stage with the testbed's own region file. */
export type Site = Readonly<{ plain: Stage; s3: S3Server }>;

function withBackup(plain: Stage, backup: object, postgres: object): Stage {
  const keys = Object.entries({ version: 15, settings: productionSettings, ...postgres });
  const text = plain.region.text.replace(
    'postgres:\n',
    `$&${keys.map(([name, value]) => `  ${name}: ${JSON.stringify(value)}\n`).join('')}`,
  );
  return withRegionFile(plain, 'off-site.yaml', `${text}packages: install\nbackup: ${JSON.stringify(backup)}\n`);
}

const locateKey = ({ plain }: Site): string => join(plain.region.folder, 'backup.key');
const listSecrets = (site: Site): readonly string[] => [ensureSecret(locateKey(site)), site.s3.secret];

function withRepository(site: Site, postgres: object = {}): Stage {
  ensureSecret(locateKey(site));
  return withBackup(site.plain, { repository: { s3: site.s3.keys, key: { file: locateKey(site) } } }, postgres);
}

const expectMatch = (text: string, pattern: RegExp): void =>
  expect(pattern.test(text), `no match for ${pattern.source}:\n${text}`);

export async function connectNodes(stage: Stage): Promise<void> {
  for (const node of stage.nodes) {
    await offerPackages(stage.testbed.layout, node, { suite: 'bookworm', names: ['pgbackrest', 'zstd'] });
    await shell(stage, node, `echo '${adminAddress} ${s3Host}' >>/etc/hosts`);
  }
}

/** Returns the output of a bootstrap that is killed when it has printed `text`. */
async function killBootstrap(stage: Stage, text: string, ...options: readonly string[]): Promise<string> {
  const { code, output } = await runUntil(stage, ['bootstrap', stage.region.path, '--verbose', ...options], (printed) =>
    printed.includes(text),
  );
  stage.say(output);
  expect(code === null, `bootstrap has ended before "${text}"`);
  return output;
}

async function untilStatus(stage: Stage, node: string, fits: (text: string) => boolean): Promise<void> {
  stage.say(await untilFits('the status fits', async () => (await stage.on(node, ['cfha', 'status'])).stdout, fits));
}

export async function beginWithOwnBackups(plain: Stage, { make, attach }: Disks): Promise<void> {
  const disk = await make({ name: 'archive', size: '10G', filesystem: [] });
  for (const node of plain.nodes) await attach(node, disk, 'archive');
  const archive = { directory: '/srv/wal', mount: { from: '/dev/archive', type: 'ext4' } };
  await expectBootstrap(withBackup(plain, {}, { archive }), 0, '--restart');
  await createProduction(plain, await untilPrimary(plain));
}

export async function moveToRepository(site: Site): Promise<void> {
  const stage = withRepository(site);
  const outputs = [
    await killBootstrap(stage, 'create the stanza', '--restart'),
    await expectBootstrap(stage, 0, '--plan', '--restart'),
    await expectBootstrap(stage, 0, '--restart', '--verbose'),
  ].join('\n');
  expectMatch(outputs, /REPOSITORY_KEY_NEW[^]*take the first backup/);
  expect(!listSecrets(site).some((secret) => outputs.includes(secret)), 'bootstrap has printed a secret');
  await shell(stage, stage.nodes[0], 'ls /srv/wal/backups/*/backup.json; ! systemctl is-active cfha-wal-prune.timer');
}

/** The jobs run in the sandbox of their unit. */
export async function expectWorkingBackups(site: Site): Promise<void> {
  const stage = withRepository(site);
  const primary = await untilPrimary(stage);
  for (const node of [primary, stage.otherThan(primary)])
    await shell(stage, node, 'systemctl start cfha-backup || { journalctl -o cat -u cfha-backup >&2; exit 1; }');
  stage.say(await shell(stage, primary, 'cfha backup list; cfha backup check'));
  await untilStatus(
    stage,
    primary,
    (text) => /last taken 2.*last proved 2/.test(text) && !/ARCHIVE_|BACKUP_/.test(text),
  );
  await expectBootstrap(stage, 0, '--check');
  const places = await placesWith(stage, primary, listSecrets(site));
  expectEqual(
    [places, await exposed(stage, primary, places)],
    [['/etc/cfha/pgbackrest.conf'], []],
    'the places with a secret',
  );
}

export async function failOverWithoutS3({ plain: stage, s3 }: Site): Promise<void> {
  const former = await untilPrimary(stage);
  await s3.stop();
  await workOneRound(stage, former);
  await sqlOn(stage, former, 'select pg_switch_wal()');
  await untilStatus(stage, former, (text) => text.includes('ARCHIVE_FAILING'));
  await whileFailuresLast(stage, former, async () => {
    await killPostmaster(stage, former);
    await waitForPrimary(stage, stage.otherThan(former), 300);
    await s3.start();
  });
  const primary = await untilPrimary(stage);
  await untilFits(
    'the repository has all WAL',
    () => stage.on(primary, ['cfha', 'backup', 'check']),
    ({ code }) => code === 0,
  );
}

/** Returns the content of the lost region, of which the last part is only in the WAL. */
export async function destroyNodes(stage: Stage): Promise<Content> {
  const primary = await untilPrimary(stage);
  await workOneRound(stage, primary);
  const content = await readNodeContent(stage, primary);
  const archived = `select last_archived_wal >= '${await sqlOn(stage, primary, 'select pg_walfile_name(pg_switch_wal())')}' from pg_stat_archiver`;
  await untilFits(
    'the WAL is archived',
    () => sqlOn(stage, primary, archived),
    (answer) => answer === 't',
  );
  await Promise.all(stage.nodes.map((node) => stage.testbed.power('off', node)));
  return content;
}

export async function provideBareServers(stage: Stage): Promise<void> {
  await stage.testbed.load('bare');
  await makeVolumes(stage);
  await connectNodes(stage);
}

/** Bootstrap sets the passwords of its own roles again, with a new salt. */
const mayDiffer = [unloggedRows, /^role (cloudforms|replicator)$/];

export async function bringBack(site: Site, content: Content): Promise<void> {
  const stage = withRepository(site, { source: { backup: true } });
  expectMatch(await expectBootstrap(stage, 0, '--verbose'), /BACKUP_RESTORED[^]*take the first backup/);
  const select = (all: Content): Content =>
    new Map([...all].filter(([key]) => !mayDiffer.some((pattern) => pattern.test(key))));
  const restored = await readNodeContent(stage, await untilPrimary(stage));
  expectNone(listDifferences(select(content), select(restored)), 'the restored content');
}
