// The region of a new user: the file that `cfha init` writes from its required flags.
import { appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { vmName } from '../../testbed/definition.ts';
import { offerPackages } from '../../testbed/disks/packages.ts';
import { addressOf, prefixLength, sharedPath, switchAddress, vipAddress } from '../../testbed/layout.ts';
import { expect } from '../../waiting.ts';
import { withRegionFile, type Stage } from '../stage.ts';

/** Gives the nodes what a site has: a share for backups that belongs to postgres, and package sources. */
export async function provideShare({ testbed, nodes, must }: Stage): Promise<void> {
  rmSync(testbed.layout.sharedFolder, { recursive: true, force: true });
  mkdirSync(testbed.layout.sharedFolder, { mode: 0o700 });
  for (const node of nodes) {
    await offerPackages(testbed.layout, node, { suite: 'bookworm', names: ['pgbackrest', 'zstd'] });
    await must(node, ['sync']);
    await testbed.power('off', node);
  }
  await Promise.all(nodes.map((node) => testbed.power('on', node)));
  await must(nodes[0], ['chown', 'postgres:', sharedPath]);
}

/** The client of the testbed knows the database and its owner by these names. */
export function listInitFlags({ testbed, nodes }: Stage): readonly (readonly [string, string])[] {
  const definition = testbed.definition();
  expect(definition !== undefined, 'the testbed is not up');
  return [
    ['--nodes', nodes.map((node) => `${node}=${addressOf(node)}`).join(',')],
    ['--vip', `${vipAddress}/${prefixLength}`],
    ['--clients', `10.77.0.0/${prefixLength}`],
    ['--fence-options', `ip=${switchAddress},username=cfha,ssl_insecure=1`],
    ['--machines', nodes.map((node) => `${node}=${vmName(definition, node)}`).join(',')],
    ['--backups', sharedPath],
    ['--database', 'vmdb_production'],
    ['--owner', 'cloudforms'],
  ];
}

/** Runs `cfha init` in an empty folder, and does what it prints. Returns the stage with that file. */
export async function initRegion(bare: Stage, ...more: readonly string[]): Promise<Stage> {
  const folder = join(bare.region.folder, 'new');
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { mode: 0o700 });
  const path = join(folder, 'region.yaml');
  const printed = await bare.must('admin', [bare.cfha, 'init', ...listInitFlags(bare).flat(), ...more, '-o', path]);
  bare.say(printed.trimEnd());
  const [, wanted] = /Write the password of the fence device into (\S+), with mode 0600/.exec(printed) ?? [];
  expect(wanted !== undefined, `cfha init asks for no password of the fence device:\n${printed}`);
  writeFileSync(wanted, `${bare.region.passwords.vcenter.secret}\n`, { mode: 0o600 });
  appendFileSync(path, 'accept: [CLOCK_NOT_KEPT] # containers share the clock of their host\n');

  const read = (name: string) => ({
    file: join(folder, name),
    secret: readFileSync(join(folder, name), 'utf8').trim(),
  });
  const passwords = {
    ...bare.region.passwords,
    replicator: read('replicator.password'),
    cloudforms: read('cloudforms.password'),
  };
  const stage = withRegionFile(bare, 'new/region.yaml', readFileSync(path, 'utf8'));
  return {
    ...stage,
    region: { ...stage.region, folder, passwords },
    client: (seconds, options) =>
      bare.testbed.startClient({ seconds, passwordFile: passwords.cloudforms.file, ...options }),
  };
}
