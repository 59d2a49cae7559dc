// pgBackRest and Barman of several Debian releases. The packages of another release are unpacked into the cache of the
// testbed. The programs are mounted over the installed ones, in the suite's own mount namespace.
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { postgresPrograms } from '../agent/programs.ts';
import { ensureInstallation } from '../postgres/installations.ts';
import { say, type Case } from '../suite/case.ts';
import { aptOf } from '../testbed/disks/suite-apt.ts';
import { installPackages } from '../suite/debian-packages.ts';
import { takeTurn, type Level } from '../suite/entry.ts';
import { postgresVersions } from '../testbed/disks/rootfs.ts';
import { whileLocked } from '../testbed/host/lock.ts';
import { cacheRoot } from '../testbed/layout.ts';
import type { World } from './servers.ts';

export type ToolName = 'pgbackrest' | 'barman';

/** The packages that the tools of a release need beside those of Debian 12. */
const extraPackages = { bullseye: ['libssl1.1', 'python3-argh'], trixie: [] };
type OtherRelease = keyof typeof extraPackages;
type Release = 'installed' | OtherRelease;

const allReleases: readonly Release[] = ['installed', 'bullseye', 'trixie'];

/** Returns the directory with the unpacked packages. */
async function unpackRelease(release: OtherRelease): Promise<string> {
  const folder = join(cacheRoot, `backup-tools-${release}`);
  mkdirSync(cacheRoot, { recursive: true });
  await whileLocked(`${folder}.lock`, () => {
    if (!existsSync(join(folder, 'complete'))) download(release, folder);
    return Promise.resolve();
  });
  return folder;
}

function download(release: OtherRelease, folder: string): void {
  const apt = join(folder, 'apt');
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(apt, { recursive: true });
  const names = ['pgbackrest', 'barman', 'python3-barman', ...extraPackages[release]].map(
    (name) => `${name}/${release}`,
  );
  execFileSync('apt-get', ['-qq', '-oAPT::Sandbox::User=root', ...aptOf(release, apt), 'download', ...names], {
    cwd: apt,
  });
  for (const file of globSync(join(apt, '*.deb'))) execFileSync('dpkg-deb', ['-x', file, folder]);
  rmSync(apt, { recursive: true });
  // The user postgres cannot write Python's cache, and Barman would compile itself at each start.
  execFileSync('python3', ['-m', 'compileall', '-q', join(folder, 'usr/lib/python3')]);
  writeFileSync(join(folder, 'complete'), '');
}

async function writeLauncher(world: World, tool: ToolName, release: OtherRelease): Promise<string> {
  const [folder, file] = [await unpackRelease(release), join(world.root, tool)];
  const libraries = globSync(`${folder}/usr/lib/*-linux-gnu`).join(':');
  const paths =
    tool === 'barman' ? `PYTHONPATH=${folder}/usr/lib/python3/dist-packages` : `LD_LIBRARY_PATH=${libraries}`;
  writeFileSync(file, `#!/bin/sh\n${paths} exec ${folder}/usr/bin/${tool} "$@"\n`, { mode: 0o755 });
  return file;
}

export const locateConfiguration = ({ root }: World): string => join(root, 'tool.conf');

type ToolCase = {
  readonly tool: ToolName;
  readonly name: string;
  readonly play: (world: World) => Promise<void>;
  readonly releases?: readonly Release[];
  readonly level?: Level;
};

/** Plays a case with the tool of a release, and with the PostgreSQL of that release. */
export async function playOnRelease(
  world: World,
  { tool, play }: Pick<ToolCase, 'tool' | 'play'>,
  release: Release,
): Promise<void> {
  installPackages({ [tool]: `/usr/bin/${tool}` });
  const isInstalled = release === 'installed';
  const programs = isInstalled ? postgresPrograms() : await ensureInstallation(postgresVersions[release], say);
  writeFileSync(locateConfiguration(world), '');
  const mounts = Object.entries({
    [`/etc/${tool}.conf`]: locateConfiguration(world),
    ...(isInstalled ? {} : { [`/usr/bin/${tool}`]: await writeLauncher(world, tool, release) }),
  });
  for (const [target, source] of mounts) execFileSync('mount', ['--bind', source, target]);
  const settings = { archive: undefined, backup: { [tool]: 'dc1', scratch: world.root } };
  try {
    await play({ ...world, rig: { ...world.rig, programs }, settings });
  } finally {
    for (const [target] of mounts) execFileSync('umount', ['--lazy', target]);
  }
}

/** Successive seeds give a case each of its releases. */
export const onReleases = (one: ToolCase): Case<World> => ({
  name: `${one.tool}: ${one.name}`,
  level: one.level ?? 'full',
  play: (world, { seed }) => {
    const release = takeTurn(one.releases ?? allReleases, seed + crc32(one.name));
    say(`-- ${one.tool} (${release})`);
    return playOnRelease(world, one, release);
  },
});
