// A region of the release before this one changes its version by packages, as docs/operate/update.md describes it,
// while a client writes.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { offered } from '../region/kinds/bare-servers.ts';
import { untilPrimary } from '../region/kinds/jobs.ts';
import { dropNewLines } from '../region/region-file.ts';
import { begin, expectBootstrap, withRegionFile, type Stage } from '../region/stage.ts';
import { shell } from '../region/words.ts';
import { whileUndisturbed, whileWriting } from '../region/writing.ts';
import { expect } from '../waiting.ts';
import { findRelease } from '../releases.ts';
import { installPackage, type PackageTool } from './package-tool.ts';
import { cloneRepository, makePackages, type Packages } from './packages.ts';
import { root } from '../checkout.ts';

type Release = Readonly<{ packages: Packages; cfha: string }>;

let earlierRelease: Release | undefined;

/** Returns a checkout of the release that `findRelease` finds, which exists until this process ends. */
function checkOutRelease(): string {
  const checkout = mkdtempSync(join(root, 'dist/.earlier-'));
  process.on('exit', () => rmSync(checkout, { recursive: true }));
  cloneRepository(checkout);
  execFileSync('git', ['-C', checkout, 'checkout', '--quiet', findRelease().commit]);
  return checkout;
}

function buildEarlierRelease(): Release {
  const checkout = checkOutRelease();
  return { packages: makePackages(checkout), cfha: join(checkout, 'dist/cfha') };
}

export const buildEarlierReleaseOnce = (): Release => (earlierRelease ??= buildEarlierRelease());

/** Runs `cfha upgrade-cfha` with these options, and returns its output. Throws for another exit code. */
export async function expectUpgrade(stage: Stage, code: number, ...options: readonly string[]): Promise<string> {
  const {
    code: found,
    stdout,
    stderr,
  } = await stage.on('admin', [stage.cfha, 'upgrade-cfha', stage.region.path, ...options]);
  stage.say(`$ ${basename(stage.cfha)} upgrade-cfha region.yaml ${options.join(' ')}\n${stderr}${stdout}`.trim());
  expect(found === code, `upgrade-cfha ${options.join(' ')}: exit code ${String(found)}, not ${String(code)}`);
  return stdout + stderr;
}

export async function expectMixedVersionsWarning(stage: Stage): Promise<void> {
  const { stdout } = await stage.on('admin', [stage.cfha, 'verify', stage.region.path, '--static']);
  expect(stdout.includes('VERSIONS_DIFFER (warning)'), stdout);
}

/** Throws if the service runs an executable that was replaced. */
export async function expectCurrentService(stage: Stage, node: string, unit: string): Promise<void> {
  await shell(stage, node, `test /proc/"$(systemctl show -p MainPID --value ${unit})"/exe -ef /usr/sbin/cfha`);
}

async function installRpmProgram(stage: Stage, node: string): Promise<void> {
  await offered(stage, node, ['rpm']);
  await shell(stage, node, 'apt-get -qq update; apt-get -qq -y --no-install-recommends install rpm');
}

/** The removal is refused until the node has left the cluster. */
export async function removeFromStandby(stage: Stage, standby: string, { remove }: PackageTool): Promise<void> {
  const { code, stdout, stderr } = await stage.on(standby, ['sh', '-c', remove]);
  expect(code !== 0 && stderr.includes('runs ocf:custom:cfpgsql'), `the package was removed: ${stdout}${stderr}`);
  await shell(stage, standby, `test -x /usr/sbin/cfha; pcs cluster stop ${standby}; ${remove}`);
  await shell(stage, standby, 'test ! -e /usr/sbin/cfha; test ! -e /usr/lib/ocf/resource.d/custom/cfpgsql');
}

/** Each version is the primary once, while the standby has the other version. */
export async function replaceWhileWriting(stage: Stage, packages: Packages, tool: PackageTool): Promise<void> {
  const release = buildEarlierReleaseOnce();
  const earlier = withRegionFile({ ...stage, cfha: release.cfha }, 'region.yaml', dropNewLines(stage.region.text));
  const installEarlier = (node: string) => installPackage(stage, node, { tool, packages: release.packages });
  const installPresent = (node: string) => installPackage(stage, node, { tool, packages });
  await begin(earlier, 'bootstrapped');
  if (tool.kind === 'rpm') for (const node of stage.nodes) await installRpmProgram(stage, node);
  const first = await untilPrimary(stage);
  const second = stage.otherThan(first);
  await whileUndisturbed(stage, 'installation, and upgrade of the standby', async () => {
    for (const node of stage.nodes) await installEarlier(node);
    await installPresent(second);
    await expectMixedVersionsWarning(stage);
  });
  await whileWriting(stage, 'switchover to the new version', () => shell(stage, first, 'cfha switchover --yes'));
  await whileWriting(stage, 'switchover to the old version', () => shell(stage, second, 'cfha switchover --yes'));
  await whileUndisturbed(stage, 'upgrade of the primary', async () => {
    await installPresent(first);
    await expectUpgrade(stage, 0);
    for (const node of stage.nodes) await expectCurrentService(stage, node, 'cfha-watcher');
    const drift = await expectBootstrap(stage, 3, '--check');
    expect(!drift.includes('nodes/executable'), 'a node still has the earlier executable');
  });
  await whileUndisturbed(stage, 'downgrade', async () => {
    for (const node of [second, first]) await installEarlier(node);
    await expectUpgrade(earlier, 0, '--accept', 'DOWNGRADE');
    await expectBootstrap(earlier, 0, '--check');
  });
  await whileWriting(stage, 'removal from the standby, and installation', async () => {
    await removeFromStandby(stage, second, tool);
    await installEarlier(second);
    await shell(stage, second, `pcs cluster start ${second}`);
  });
}
