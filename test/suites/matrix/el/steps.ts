// The steps that only the shapes of EL have. docs/start/support.md names what an imitation leaves open.
import { installPackage, packageTools } from '../../../harness/packages/package-tool.ts';
import {
  buildEarlierReleaseOnce,
  expectCurrentService,
  expectUpgrade,
  removeFromStandby,
} from '../../../harness/packages/upgrade.ts';
import type { Context, Step } from '../../../harness/platforms/steps.ts';
import { beginShaped } from '../../../harness/region/kinds/el-region.ts';
import type { Shape } from '../../../harness/region/kinds/el-shape.ts';
import { untilPrimary } from '../../../harness/region/kinds/jobs.ts';
import { expectBootstrap, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { shell } from '../../../harness/region/words.ts';
import { whileUndisturbed, whileWriting } from '../../../harness/region/writing.ts';
import { expect } from '../../../harness/waiting.ts';
import { debugStart, shipLog } from './diagnosis.ts';
import { prepareSquashedArchive } from './squashed-archive.ts';

const tool = packageTools.dnf;

export async function refuseWithoutContrib(stage: Stage, shape: Shape): Promise<void> {
  const { prefix, programs } = shape;
  await beginShaped(stage, shape);
  await shell(stage, stage.nodes[0], `dnf -qy install ${prefix}-server`);
  const withoutInstallation = withRegionFile(stage, 'el.yaml', stage.region.text.replace('packages: install\n', ''));
  const refusal = await expectBootstrap(withoutInstallation, 2);
  expect(
    refusal.includes(`${programs}/pg_waldump`) && refusal.includes(`${prefix}-contrib`),
    'pg_waldump is not named',
  );
}

async function verifyUnits(stage: Stage, { service }: Shape): Promise<void> {
  const verify = () => stage.on('admin', [stage.cfha, 'verify', stage.region.path, '--static']);
  const healthy = await verify();
  expect(healthy.code === 0 && !healthy.stdout.includes('.service is enabled'), healthy.stdout + healthy.stderr);
  await shell(stage, stage.nodes[1], `systemctl --quiet enable ${service}`);
  const { stdout } = await verify();
  expect(stdout.includes(`${service}.service is enabled`), stdout);
  await shell(stage, stage.nodes[1], `systemctl --quiet disable ${service}`);
}

async function importPaths(stage: Stage, { programs, data, service }: Shape): Promise<void> {
  const sysconfig = `printf 'PRIMARY_HOST=db1\\nSTANDBY_HOST=db2\\nPGSQL_SQL_USER=root\\n' >/run/sysconfig`;
  const file = await shell(stage, stage.nodes[0], `${sysconfig}; cfha sites import /run/sysconfig`);
  for (const line of [`programs: ${programs}`, `data: ${data}`, `service: ${service}`])
    expect(file.includes(`${line}\n`), file);
}

/** dnf installs the last release over bootstrap's executable, and then upgrades each node to this commit. */
async function upgradePackage(stage: Stage, { buildPackages }: Context): Promise<void> {
  const [earlier, present] = [buildEarlierReleaseOnce().packages, buildPackages()];
  const primary = await untilPrimary(stage);
  await whileUndisturbed(stage, 'upgrade with dnf', async () => {
    for (const packages of [earlier, present])
      for (const node of [stage.otherThan(primary), primary]) await installPackage(stage, node, { tool, packages });
    await expectUpgrade(stage, 0);
  });
  for (const node of stage.nodes) {
    await shell(stage, node, 'rpm --verify cfha');
    await expectCurrentService(stage, node, 'cfha-watcher');
  }
  await expectBootstrap(stage, 0, '--check');
}

async function removePackage(stage: Stage, { buildPackages }: Context): Promise<void> {
  const packages = buildPackages();
  const standby = stage.otherThan(await untilPrimary(stage));
  await whileWriting(stage, 'removal, and installation', async () => {
    const { code, stdout, stderr } = await stage.on(standby, ['dnf', '-qy', 'remove', 'cfha']);
    expect(code !== 0 && stderr.includes('protected packages: cfha'), stdout + stderr);
    await shell(stage, standby, 'rpm --query cfha system-libraries');
    await removeFromStandby(stage, standby, tool);
    await installPackage(stage, standby, { tool, packages });
    await shell(stage, standby, `pcs cluster start ${standby}`);
  });
}

/** firewalld's package restarts it in each update. */
async function operateServices(stage: Stage): Promise<void> {
  // `systemctl reload` sends a signal, which ends a firewalld that is still starting.
  const verbs = [
    ...['stop', 'start', 'restart'].map((verb) => `systemctl ${verb} firewalld`),
    'firewall-cmd -q --reload',
  ];
  await whileUndisturbed(stage, 'firewalld and the journal are restarted', async () => {
    for (const node of stage.nodes)
      await shell(stage, node, [...verbs, 'systemctl restart systemd-journald'].join('; '));
  });
  await expectBootstrap(stage, 0, '--check');
}

export const listElSteps = (shape: Shape): readonly Step[] => [
  { name: 'units', play: (stage) => verifyUnits(stage, shape) },
  { name: 'services', play: operateServices },
  { name: 'import', play: (stage) => importPaths(stage, shape) },
  { name: 'log', play: shipLog },
  { name: 'debug-start', play: debugStart },
  { name: 'root_squash', play: prepareSquashedArchive },
  { name: 'upgrade', play: upgradePackage },
  { name: 'removal', play: removePackage },
];
