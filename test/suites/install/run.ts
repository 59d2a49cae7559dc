// cfha is installed as its users install it, and used from there. The installations are of the last commit, so commit
// first.
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { machine, tmpdir } from 'node:os';
import { join } from 'node:path';
import { executablePath } from '../../../region/inventory/paths.ts';
import { root } from '../../harness/checkout.ts';
import { runPackaging } from '../../harness/packages/packages.ts';
import { playHere, type Case } from '../../harness/suite/case.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import type { Suite } from '../../harness/testbed/disks/rootfs.ts';
import { onDebian, onThisMachine, type Host } from './hosts.ts';
import { checkInventory } from './inventory.ts';
import {
  followManual,
  installFromArchive,
  installFromGit,
  installFromGitIntoPrefix,
  installIntoProject,
  installTarball,
} from './npm.ts';
import { checkRefusals } from './refusals.ts';
import { nameTestbed, useOnRegion, type Installed } from './region.ts';

type Install = (host: Host) => Promise<void>;
type Way = Installed & Readonly<{ install: Install }>;

const byNpm: Installed = {
  command: '/usr/local/bin/cfha',
  executable: `/usr/local/lib/node_modules/cfha/dist/npm/${machine()}/cfha`,
};
const byDpkg: Installed = { command: executablePath, executable: executablePath };

async function installDeb(host: Host): Promise<void> {
  const [deb = ''] = runPackaging(root, ['deb']);
  copyFileSync(deb, join(host.root, 'root/cfha.deb'));
  await host.shell('dpkg -i /root/cfha.deb; cfha --version');
}

function withRegion(title: string, suite: Suite, { install, ...installed }: Way): Case<undefined> {
  return {
    name: `${title}: the installed cfha builds a region, and a drill holds`,
    level: 'full',
    play: (_, options) =>
      onDebian(
        nameTestbed(options),
        suite,
        'root',
      )(async (host) => {
        await install(host);
        await useOnRegion(host, installed, options);
      }),
  };
}

function asUser(name: string, suite: Suite, install: Install): Case<undefined> {
  return { name, level: 'full', play: (_, options) => onDebian(nameTestbed(options), suite, 'newcomer')(install) };
}

function withOwnNpm(title: string, install: Install): Case<undefined> {
  return { name: `this machine’s npm: ${title}`, level: 'full', play: () => onThisMachine(install) };
}

function inFolder(name: string, check: (folder: string) => Promise<readonly string[]>): Case<undefined> {
  const play = async (): Promise<readonly string[]> => {
    const folder = mkdtempSync(join(tmpdir(), 'cfha-install-'));
    try {
      return await check(folder);
    } finally {
      rmSync(folder, { recursive: true });
    }
  };
  return { name, level: 'release', play };
}

await runSuite({
  cases: [
    inFolder('the SBOM and the notices have each library of the binary of Node.js', (folder) =>
      Promise.resolve(checkInventory(folder)),
    ),
    inFolder('another processor and a missing build are each refused in one line', (folder) =>
      checkRefusals(folder).then(() => []),
    ),
    withRegion('a tarball on Debian 13', 'trixie', { ...byNpm, install: installTarball }),
    withRegion('a git URL on Debian 12', 'bookworm', { ...byNpm, install: installFromGit }),
    withRegion('the .deb on Debian 12', 'bookworm', { ...byDpkg, install: installDeb }),
    asUser('a user of Debian 12 installs a git URL into a project', 'bookworm', installIntoProject),
    asUser('a user of Debian 13 installs a git URL with --prefix', 'trixie', installFromGitIntoPrefix),
    withOwnNpm('a git URL, globally', installFromGit),
    withOwnNpm('a git URL, into a project', installIntoProject),
    withOwnNpm('a tarball of sources without .git has their commit', installFromArchive),
    ...[9, 10, 11, 12].map((major): Case<undefined> => ({
      name: `npm ${major}: a git URL and a tarball, as the manual prints them`,
      level: 'full',
      play: () => onThisMachine((host) => followManual(host, major)),
    })),
  ],
  play: playHere,
});
