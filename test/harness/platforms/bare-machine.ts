// A newcomer's machine: a minimal Debian with sudo, a user, and a clone of the present commit. Unless a test asks: no
// Node.js, no git.
import { copyFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { say } from '../suite/case.ts';
import { ensureRootfs, type Suite } from '../testbed/disks/rootfs.ts';
import { createGroups } from '../testbed/host/cgroups.ts';
import { ensureRequirements } from '../testbed/host/requirements.ts';
import type { Layout } from '../testbed/layout.ts';
import { rootPath } from '../testbed/node.ts';
import { must, type Command } from '../testbed/processes.ts';
import { root as repository } from '../checkout.ts';

export type Machine = Readonly<{
  /** The machine's root directory on this host. */
  root: string;
  /** Returns the command that runs a shell script on the machine, as root, in the clone. */
  command: (script: string) => Command;
}>;

export const checkout = '/home/newcomer/cfha';

/** The words before a command that the user runs. */
export const asUser = 'setpriv --reuid=newcomer --regid=newcomer --init-groups env HOME=/home/newcomer';

const proxyVariables = ['http_proxy', 'https_proxy', 'no_proxy'];

const addUser = `useradd --no-create-home newcomer
chown -R newcomer: /home/newcomer
echo 'newcomer ALL=(ALL:ALL) NOPASSWD: ALL' >/etc/sudoers.d/newcomer
echo 'Defaults env_keep += "${proxyVariables.join(' ')}"' >>/etc/sudoers.d/newcomer`;

const buildRecipe = (packages: readonly string[]) => (suite: Suite) => [
  '--mode=root',
  '--variant=minbase',
  '--format=directory',
  '--dpkgopt=force-unsafe-io',
  `--include=${['sudo', ...packages].join()}`,
  suite,
];

/**
 * Creates the machine in a testbed's directory and control group, so that the testbed's `down` removes it. `packages`
 * are installed without those that they recommend.
 */
export async function createMachine(layout: Layout, suite: Suite, packages: readonly string[] = []): Promise<Machine> {
  ensureRequirements();
  const root = join(layout.dir, 'machine');
  rmSync(root, { recursive: true, force: true });
  mkdirSync(layout.dir, { recursive: true });
  await must('cp', ['--archive', await ensureRootfs(suite, say, buildRecipe(packages)), root]);
  await must('git', ['clone', '--quiet', '--no-hardlinks', '--dissociate', repository, join(root, checkout)]);
  await copyNetworkSettings(root);
  const [group = ''] = createGroups(layout, 'machine');
  const proxies = proxyVariables.flatMap((name) => (process.env[name] ? `${name}=${process.env[name]}` : []));
  const environment = ['env', '-i', '-C', checkout, `PATH=${rootPath}`, 'HOME=/root', 'LANG=C.UTF-8', ...proxies];
  const command = (script: string): Command => ({
    file: join(import.meta.dirname, 'enter-machine.sh'),
    args: [root, group, ...environment, 'bash', '--norc', '-euc', script],
  });
  const { file, args } = command(addUser);
  await must(file, args);
  return { root, command };
}

/**
 * Gives the machine this host's way to name servers and to npm's registry. mmdebstrap has already written the settings
 * of apt.
 */
async function copyNetworkSettings(root: string): Promise<void> {
  for (const file of ['/etc/hosts', '/etc/resolv.conf']) copyFileSync(file, join(root, file));
  const lines: string[] = [];
  for (const key of ['registry', 'proxy', 'https-proxy']) {
    const value = await readNpmSetting(key);
    if (value !== undefined) lines.push(`${key}=${value}\n`);
  }
  const authorities = (await readNpmSetting('cafile')) ?? process.env['NODE_EXTRA_CA_CERTS'];
  if (authorities !== undefined) {
    copyFileSync(authorities, join(root, 'etc/npm-ca.pem'));
    lines.push('cafile=/etc/npm-ca.pem\n');
  }
  for (const home of ['root', 'home/newcomer']) writeFileSync(join(root, home, '.npmrc'), lines.join(''));
}

async function readNpmSetting(key: string): Promise<string | undefined> {
  const value = (await must('npm', ['config', 'get', key])).trim();
  return value === 'null' ? undefined : value;
}
