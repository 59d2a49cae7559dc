// Regions on nodes in the shape of EL 8, 9 and 10, through sudo: from dnf to a former primary that returns. docs/support.md names what this leaves open.
import { changeOwnerArgv } from '../../bootstrap/files/storage.ts';
import { waitForPrimary } from '../endings/until.ts';
import { shell } from '../endings/words.ts';
import { expectBootstrap, untilHealthy, type Stage } from '../scenarios/stage.ts';
import { expectKept, survive, untilFollows } from '../scenarios/survived.ts';
import { expect } from '../scenarios/waiting.ts';
import { say } from '../suite/case.ts';
import { onTestbed, type RegionCase } from '../suite/on-testbed.ts';
import { runSuite } from '../suite/suite.ts';
import { beginShaped, linkClient, withPackageInstallation, withShape } from './region.ts';
import { shapes, type Shape } from './shape.ts';

async function installFromDnf(shaped: Stage, { prefix, programs, data }: Shape): Promise<Stage> {
  await shell(shaped, shaped.nodes[0], `dnf -qy install ${prefix}-server`);
  const refusal = await expectBootstrap(shaped, 2);
  expect(
    refusal.includes(`${programs}/pg_waldump`) && refusal.includes(`${prefix}-contrib`),
    'pg_waldump is not named',
  );
  const stage = withPackageInstallation(shaped);
  await expectBootstrap(stage, 0);
  await linkClient(stage);
  for (const node of stage.nodes) await shell(stage, node, `test -d ${data}/base`);
  await expectBootstrap(stage, 0, '--check');
  return stage;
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

async function changeRoles(stage: Stage): Promise<void> {
  const lost = await survive(stage, (node) => stage.testbed.power('off', node));
  expectKept(lost);
  await untilFollows(stage, lost.before);
  await shell(stage, lost.after, 'cfha switchover --yes');
  await waitForPrimary(stage, lost.before);
  await untilHealthy(stage, 120);
}

async function importPaths(stage: Stage, { programs, data, service }: Shape): Promise<void> {
  const sysconfig = `printf 'PRIMARY_HOST=db1\\nSTANDBY_HOST=db2\\nPGSQL_SQL_USER=root\\n' >/run/sysconfig`;
  const file = await shell(stage, stage.nodes[0], `${sysconfig}; cfha sites import /run/sysconfig`);
  for (const line of [`programs: ${programs}`, `data: ${data}`, `service: ${service}`])
    expect(file.includes(`${line}\n`), file);
}

/** Without these capabilities root is any other user, as on an export with root_squash. */
async function prepareSquashedArchive(stage: Stage): Promise<void> {
  const [node] = stage.nodes;
  const own = (at: string) =>
    stage.on(node, [
      'setpriv',
      '--bounding-set=-chown,-fowner,-dac_override,-dac_read_search',
      ...changeOwnerArgv(at, '0700'),
    ]);
  await shell(stage, node, 'install -d -o postgres -m 755 /srv/ready; install -d -o daemon /srv/foreign');
  const ready = await own('/srv/ready');
  expect(ready.code === 0 && (await shell(stage, node, 'stat -c %a /srv/ready')) === '700\n', ready.stderr);
  const { code, stderr } = await own('/srv/foreign');
  expect(code === 1 && stderr.includes('root_squash') && stderr.includes('uid'), stderr);
}

const buildCase = (shape: Shape): RegionCase => ({
  name: `${shape.name}: dnf, sudo, verify, a power loss, a switchover, import`,
  core: false,
  suite: shape.release.suite === 'bookworm' ? undefined : shape.release.suite,
  play: async (plain) => {
    await beginShaped(plain, shape);
    const stage = await installFromDnf(withShape(plain, shape), shape);
    for (const step of [verifyUnits, changeRoles, importPaths]) {
      await step(stage, shape);
      say(`| ${shape.name} | ${step.name} | ok |`);
    }
  },
});

await runSuite({
  cases: [
    ...Object.values(shapes).map(buildCase),
    {
      core: false,
      from: 'bare',
      name: 'root_squash: an archive that postgres owns needs no chown',
      play: prepareSquashedArchive,
    },
  ],
  play: onTestbed({ name: 'el', mode: 'sync' }),
});
