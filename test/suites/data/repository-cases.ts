// `backup.repository` on real servers, in a directory and in S3.
import { appendFileSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RegionContext } from '../../../bootstrap/context.ts';
import { formatArchiveSettings } from '../../../bootstrap/backup/archive/files.ts';
import { repositoryFiles } from '../../../region/repository/repository.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { runSwapSteps } from '../../../operate/update/replacement.ts';
import { expectRepositoryUpgradable, listRepositorySteps } from '../../../operate/update/repository.ts';
import { upgradeData } from '../../../operate/update/upgrade-data.ts';
import { describeNode, runPreflight, setUpRepository, withNodeFiles } from '../../harness/backup/repository.ts';
import { ensureCertificate, ensureSecret, withS3, type S3Server } from '../../harness/backup/s3.ts';
import {
  addServer,
  archiveAll,
  asPostgres,
  expectJob,
  makeFolder,
  startPrimary,
  startServer,
  take,
} from '../../harness/backup/servers.ts';
import { expectEqual } from '../../harness/bootstrap/goals.ts';
import { promote, stop, type Instance } from '../../harness/postgres/instance.ts';
import { readContent } from '../../harness/production/content.ts';
import { addLateTablespace, workOneRound } from '../../harness/production/database.ts';
import { expectOnlyChanges } from '../../harness/production/guard.ts';
import { addRegion, startOriginal } from '../../harness/production/restored-region.ts';
import { expectNotes } from '../../harness/production/source-move.ts';
import type { ProductionCase, Stage } from '../../harness/production/stage.ts';
import { expect } from '../../harness/waiting.ts';
import { findNextStage, planNodeUpgrade } from './upgrade-node.ts';

function makeSecret({ root }: Stage, name: string): { file: string } {
  ensureSecret(join(root, name));
  return { file: join(root, name) };
}

function makeDirectoryKeys(stage: Stage) {
  const directory = join(stage.root, "off 'site' 100%");
  makeFolder(directory);
  return { directory, key: makeSecret(stage, 'key') };
}

/** Restarts a server with the archive settings of the region, and sets up the repository. */
async function moveToRepository(server: Instance, context: RegionContext): Promise<void> {
  await stop(server, 'fast');
  appendFileSync(join(server.data, 'cfha.conf'), '# cfha region dc1\n');
  await startServer(server, formatArchiveSettings(context.spec));
  await setUpRepository(context);
}

async function expectFindings(context: RegionContext, wanted: RegExp): Promise<void> {
  const findings = await runPreflight(context);
  expect(
    findings.length > 0 && findings.every((one) => wanted.test(one)),
    `not only ${wanted.source}: ${findings.join('\n')}`,
  );
}

async function refuseWrongAccess(stage: Stage, { keys: s3, objects }: S3Server): Promise<void> {
  const [bare, key, short] = [addServer(stage), makeSecret(stage, 'key'), makeSecret(stage, 'short')];
  writeFileSync(short.file, 'guessable');
  const otherCa = await ensureCertificate(join(stage.root, 'other'), 'localhost');
  const faults = [
    [{ s3: { ...s3, bucket: 'missing' } }, /^REPOSITORY_UNUSABLE.*NoSuchBucket/],
    [{ s3: { ...s3, access_key: 'nobody' } }, /^REPOSITORY_UNUSABLE.*InvalidAccessKeyId/],
    [{ s3: { ...s3, secret_key: key } }, /^REPOSITORY_UNUSABLE.*SignatureDoesNotMatch/],
    [{ s3: { ...s3, ca: otherCa } }, /^REPOSITORY_UNUSABLE.*unable to verify certificate/],
    [{ directory: join(stage.root, 'missing') }, /^REPOSITORY_UNUSABLE.*does not exist/],
    [{ directory: join(stage.root, 'other') }, /^REPOSITORY_UNUSABLE.*cannot write/],
    [{ s3, key: short }, /^REPOSITORY_KEY_SHORT/],
    [{ s3 }, /^REPOSITORY_KEY_NEW/],
  ] as const;
  for (const [keys, wanted] of faults) await expectFindings(describeNode(stage, bare, { key, ...keys }), wanted);
  expectEqual(globSync([`${objects}/*`, '/etc/cfha/*']), [], 'the files that the preflight has left');
}

async function guardRepository(stage: Stage, s3: S3Server): Promise<void> {
  const [server, keys, key] = [
    await startPrimary(stage),
    { s3: s3.keys, key: makeSecret(stage, 'key') },
    makeSecret(stage, 'new'),
  ];
  const context = describeNode(stage, server, keys);
  await moveToRepository(server, context);
  expectEqual([await runPreflight(context), await setUpRepository(context)], [[], []], 'a second run');
  await expectFindings(describeNode(stage, server, { ...keys, key }), /^REPOSITORY_KEY_WRONG/);
  await expectFindings(describeNode(stage, addServer(stage), keys), /^ARCHIVE_OF_OTHER/);
  const renewed = describeNode(stage, server, { ...keys, key, s3: { ...s3.keys, path: '/second' } });
  await setUpRepository(renewed);
  const kept = globSync(`${repositoryFiles.config}.until-*`).map((file) => readFileSync(file, 'utf8'));
  expectEqual(
    kept.map((text) => text.includes(ensureSecret(keys.key.file))),
    [true],
    'the copies of the former key',
  );
  await s3.stop();
  await expectFindings(renewed, /^REPOSITORY_DOWN.*unable to connect/);
  const fetch = [
    'runuser',
    '-u',
    'postgres',
    '--',
    'sh',
    repositoryFiles.fetcher,
    '00000002.history',
    join(stage.root, 'fetched'),
  ] as const;
  for (const says of [/unable to connect/, /is not fetched/]) {
    const { code, stderr } = await localExec({ argv: fetch });
    expect(code === 1 && says.test(stderr), `restore_command: ${String(code)}, ${stderr}`);
  }
}

/** The original's timeline has started before the repository. */
async function makeCopy(stage: Stage): Promise<void> {
  const [original, keys] = [
    await startOriginal(stage, { with: ['tablespaces'], without: ['subscriptions'] }),
    makeDirectoryKeys(stage),
  ];
  await stop(original, 'fast');
  asPostgres('touch', join(original.data, 'standby.signal'));
  expect(await promote(await startServer(original)), 'the original is not promoted');
  await archiveAll(original);
  await moveToRepository(original, describeNode(stage, original, keys));
  await take(stage, original);
  await addLateTablespace(original);
  await workOneRound(original);
  const content = await readContent(original);
  await archiveAll(original);
  await stop(original, 'immediate');
  const [region, repository] = [addRegion(stage), { ...keys, stanza: 'dc1' }];
  const copy = { name: 'test', postgres: { source: { backup: { repository } } } };
  const { backup } = describeNode(stage, original, repository).spec;
  expectNotes(await region.preflight({ ...copy, change: (spec) => ({ ...spec, backup }) }), [/^COPY_SHARES_ARCHIVE/]);
  const unnamed = { ...copy, postgres: { source: { backup: { repository: keys } } } };
  expectNotes(await region.preflight(unnamed), [/^BACKUP_MISSING.*lacks that stanza/]);
  expectNotes(await region.preflight(copy), [
    /^BACKUP_PLANNED.* on timeline 2/,
    /^SETTINGS_CHANGE[^]*archive_mode: on -> off/,
  ]);
  expectNotes(await expectOnlyChanges(stage, [region.folder], () => region.build(copy)), [/^REGION_IS_COPY/]);
  await region.start();
  await region.expectContent(content);
}

async function upgradeAndReturn(stage: Stage): Promise<void> {
  const [server, keys] = [await startPrimary(stage), makeDirectoryKeys(stage)];
  const context = describeNode(stage, server, keys);
  await moveToRepository(server, context);
  await take(stage, server);
  const { procedure, upgraded, ...local } = await planNodeUpgrade(stage, server);
  const region = { ...local.region, spec: context.spec };
  await expectRepositoryUpgradable(region, 15);
  await stop(server, 'fast');
  const former = addServer(stage);
  asPostgres('cp', '-a', server.data, former.data);
  await upgradeData(region, procedure);
  await runSwapSteps(region, procedure, () => 'replace');
  asPostgres('rm', '-f', join(upgraded.data, 'standby.signal'));
  for (const [world, one] of [
    [await findNextStage(stage), upgraded],
    [stage, { ...former, folder: server.folder }],
  ] as const) {
    await startServer(one);
    const steps = listRepositorySteps(region, 'db1', { data: one.data, bindir: one.rig.programs });
    // The second run is that of a cfha which was killed before it recorded the step.
    for (const { run } of [...steps, ...steps]) await run();
    await take(world, one);
    await expectJob(world, one, { run: 'backup check' });
    expectEqual(await runPreflight(describeNode(world, one, keys)), [], 'the findings');
    await stop(one, 'fast');
  }
}

const inS3 = (play: (stage: Stage, s3: S3Server) => Promise<void>) => (stage: Stage) =>
  withS3({ folder: join(stage.root, 's3'), host: 'localhost', address: '127.0.0.1' }, (s3) => play(stage, s3));

const cases: readonly ProductionCase[] = [
  { name: 'the preflight names a wrong bucket, access key, secret, CA or directory', play: inS3(refuseWrongAccess) },
  {
    name: 'a wrong key and another database are refused, a former key is kept, and an outage is reported',
    play: inS3(guardRepository),
  },
  { name: 'a test copy has all data, and leaves the repository unchanged', play: makeCopy },
  { name: 'backups continue after a major upgrade and after its rollback', versions: [13], play: upgradeAndReturn },
];

export const repositoryCases = cases.map(({ name, play, versions = [15] }): ProductionCase => ({
  name: `repository: ${name}`,
  level: 'full',
  versions,
  play: (stage) => withNodeFiles(stage, () => play(stage)),
}));
