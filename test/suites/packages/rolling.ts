// `cfha upgrade-cfha` moves a running region between three real builds: this one, a later version, and a version with
// another state format.
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ofUpgrade } from '../../harness/bootstrap/provocations.ts';
import { copyTo } from '../../harness/packages/package-tool.ts';
import { cloneRepository, type Packages } from '../../harness/packages/packages.ts';
import { expectCurrentService, expectMixedVersionsWarning, expectUpgrade } from '../../harness/packages/upgrade.ts';
import { untilPrimary } from '../../harness/region/kinds/jobs.ts';
import { begin, expectBootstrap, untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { shell, whileFailuresLast } from '../../harness/region/words.ts';
import { whileUndisturbed } from '../../harness/region/writing.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { root } from '../../harness/checkout.ts';

/** Builds the two other versions. Returns stages on which the administrator has these versions. */
function buildOtherVersions(stage: Stage): Readonly<{ later: Stage; incompatible: Stage }> {
  const checkout = mkdtempSync(join(root, 'dist/.later-'));
  const buildWith = (name: string, file: string, [from, to]: readonly [RegExp, string]): Stage => {
    writeFileSync(join(checkout, file), readFileSync(join(checkout, file), 'utf8').replace(from, to));
    execFileSync(process.execPath, [join(checkout, 'scripts/build.ts')]);
    const cfha = join(stage.region.folder, name);
    copyFileSync(join(checkout, 'dist/cfha'), cfha);
    return { ...stage, cfha };
  };
  try {
    cloneRepository(checkout);
    return {
      later: buildWith('cfha-later', 'package.json', [/"version": ".*"/, '"version": "99.0.0"']),
      incompatible: buildWith('cfha-incompatible', 'meta/program-version.ts', [
        /stateFormat = \d+/,
        'stateFormat = 99',
      ]),
    };
  } finally {
    rmSync(checkout, { recursive: true });
  }
}

/**
 * Returns the inode and the hash of each node's executable, and the names of all files beside it that begin with its
 * name.
 */
async function describeExecutables(stage: Stage): Promise<string> {
  const script = 'ls -i /usr/sbin/cfha*; sha256sum /usr/sbin/cfha';
  return (await Promise.all(stage.nodes.map((node) => shell(stage, node, script)))).join('');
}

async function expectRefusal(
  stage: Stage,
  code: (typeof ofUpgrade)[number],
  ...options: readonly string[]
): Promise<void> {
  const before = await describeExecutables(stage);
  expect((await expectUpgrade(stage, 2, ...options)).includes(`  ${code}: `), `no ${code}`);
  expect((await describeExecutables(stage)) === before, `${code}: an executable was changed`);
}

const hasLaterVersion = async (stage: Stage, node: string): Promise<boolean> =>
  (await shell(stage, node, 'cfha --version')).startsWith('cfha 99.');

/** The agent checks the owner of tmpdir only at a start, so the running region does not notice this defect. */
async function expectFailedTrial(later: Stage, primary: string): Promise<void> {
  const recordOwner = (name: string) => shell(later, primary, `echo ${name} | tee /var/lib/cfha/cfpgsql/tmpdir/*`);
  await recordOwner('other');
  await expectRefusal(later, 'UPGRADE_TRIAL_FAILED');
  await recordOwner('postgresql');
}

async function expectStopAtFailure(later: Stage, primary: string): Promise<void> {
  const standby = later.otherThan(primary);
  const failStandby = async () => {
    await waitUntil(`${standby} has the later version`, () => hasLaterVersion(later, standby), 120);
    await later.must(standby, ['crm_resource', '--fail', '--resource=postgresql', `--node=${standby}`]);
  };
  await whileFailuresLast(later, primary, async () => {
    const [output] = await Promise.all([expectUpgrade(later, 1), failStandby()]);
    expect(output.includes(`UPGRADE_STOPPED: ${standby}`), 'no UPGRADE_STOPPED');
    expect(!(await hasLaterVersion(later, primary)), 'the primary was upgraded after the failure');
    await expectRefusal(later, 'UPGRADE_UNHEALTHY');
  });
  await shell(later, primary, 'crm_resource --wait --timeout=120s');
  await untilHealthy(later, 120);
  await expectMixedVersionsWarning(later);
}

export async function rollWhileWriting(stage: Stage, { deb }: Packages): Promise<void> {
  const { later, incompatible } = buildOtherVersions(stage);
  await begin(stage, 'bootstrapped');
  const primary = await untilPrimary(stage);
  const standby = stage.otherThan(primary);
  await shell(stage, primary, 'cfha serve --install --allow 10.0.0.0/8');
  await expectFailedTrial(later, primary);
  const before = await describeExecutables(stage);
  const plan = await expectUpgrade(later, 0, '--plan');
  expect(new RegExp(`^${standby}/executable[^]*^${primary}/executable`, 'm').test(plan), 'the primary is not last');
  expect((await describeExecutables(stage)) === before, '--plan has changed an executable');
  await expectStopAtFailure(later, primary);
  await whileUndisturbed(stage, 'upgrade and downgrade', async () => {
    await expectUpgrade(later, 0);
    for (const node of stage.nodes) expect(await hasLaterVersion(stage, node), `${node} has the former version`);
    for (const unit of ['cfha-watcher', 'cfha-serve', 'cfha-status']) await expectCurrentService(stage, primary, unit);
    expect((await expectUpgrade(later, 0)).includes('nothing was executed'), 'the second run has done something');
    await expectRefusal(stage, 'DOWNGRADE');
    expect((await expectBootstrap(stage, 2)).includes('  DOWNGRADE: '), 'bootstrap has no DOWNGRADE');
    await expectUpgrade(stage, 0, '--accept', 'DOWNGRADE');
    await expectBootstrap(stage, 0, '--check');
  });
  await whileUndisturbed(stage, 'a package, and another state format', async () => {
    copyTo(stage, primary, deb);
    await shell(stage, primary, 'dpkg -i /root/cfha.deb');
    await expectRefusal(incompatible, 'EXECUTABLE_PACKAGED');
    await expectUpgrade(incompatible, 0, '--accept', 'EXECUTABLE_PACKAGED');
    await expectRefusal(stage, 'STATE_FORMAT_NEWER', '--accept', 'DOWNGRADE', 'EXECUTABLE_PACKAGED');
  });
}
