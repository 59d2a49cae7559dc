// PostgreSQL's programs by major version: Debian's packages, or else a build of conda-forge or Debian unstable in the
// cache of the testbed.
import { accessSync, constants, existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { Skip } from '../suite/skip.ts';
import { cacheRoot } from '../testbed/layout.ts';
import { whileLocked } from '../testbed/host/lock.ts';
import { must } from '../testbed/processes.ts';
import { unpackUnstableBuild } from './unstable-build.ts';

/** The major versions that a region can have. */
export const majorVersions = [13, 14, 15, 16, 17, 18, 19] as const;
export type MajorVersion = (typeof majorVersions)[number];
/**
 * The versions that a test can install. 9.5 is the oldest build of conda-forge, and serves as a source for
 * `postgres.source`.
 */
export type InstallableVersion = MajorVersion | 9.5;

const newestOfCondaForge = 18;
const locateUnstableBuild = (major: number): string => join(cacheRoot, `postgresql-${major}-sid`);

type Source = Readonly<
  { source: 'debian' | 'unstable'; bin: string } | { source: 'conda-forge'; bin: string; micromamba: string }
>;

/** Returns where the programs of a major version are, or can be installed; undefined if this machine cannot get them. */
export function findInstallation(
  major: InstallableVersion,
  { debian = '/usr/lib/postgresql', path = process.env['PATH'] ?? '' } = {},
): Source | undefined {
  const packaged = join(debian, String(major), 'bin');
  if (existsSync(join(packaged, 'postgres'))) return { source: 'debian', bin: packaged };
  if (major > newestOfCondaForge)
    return { source: 'unstable', bin: join(locateUnstableBuild(major), `usr/lib/postgresql/${major}/bin`) };
  const micromamba = findMicromamba(path);
  if (micromamba === undefined) return undefined;
  return { source: 'conda-forge', bin: join(cacheRoot, `postgresql-${major}`, 'bin'), micromamba };
}

export const isInstallable = (major: InstallableVersion): boolean => findInstallation(major) !== undefined;

export const findMicromamba = (path = process.env['PATH'] ?? ''): string | undefined =>
  path
    .split(delimiter)
    .map((dir) => join(dir, 'micromamba'))
    .find(isExecutable);

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/**
 * Returns the directory with the programs of a major version, such as initdb and postgres. Installs another build
 * once if Debian's packages are missing. Every user can run the programs, which find their libraries beside them.
 * Skips the case if this machine cannot get them.
 */
export async function ensureInstallation(
  major: InstallableVersion,
  say?: (line: string) => void,
  places?: Parameters<typeof findInstallation>[1],
): Promise<string> {
  const found = findInstallation(major, places);
  if (found === undefined) throw new Skip(`needs PostgreSQL ${major}: put micromamba on PATH`);
  if (found.source === 'conda-forge')
    await ensureCondaPackage(
      { micromamba: found.micromamba, name: `postgresql=${major}`, dir: join(found.bin, '..') },
      say,
    );
  if (found.source === 'unstable')
    await installOnce(locateUnstableBuild(major), (dir) => {
      say?.(`unpacking PostgreSQL ${major} of Debian unstable, once: ${dir}`);
      return unpackUnstableBuild(major, dir);
    });
  return found.bin;
}

type CondaPackage = Readonly<{ micromamba: string; name: string; dir: string }>;

/** Installs a package of conda-forge into a directory of the testbed's cache, once. */
export async function ensureCondaPackage(
  { micromamba, name, dir }: CondaPackage,
  say?: (line: string) => void,
): Promise<void> {
  await installOnce(dir, async () => {
    say?.(`installing ${name} of conda-forge, once: ${dir}`);
    const create = ['create', '--quiet', '--yes', '--prefix', dir, '--override-channels', '--channel', 'conda-forge'];
    const argv = [micromamba, ...create, name];
    await must('sh', ['-c', 'umask 022; exec "$@"', 'sh', ...argv], { timeoutMs: 600_000 });
  });
}

async function installOnce(dir: string, install: (dir: string) => Promise<void>): Promise<void> {
  // The programs contain their own path, so they cannot be moved when the installation is complete.
  const complete = join(dir, 'complete');
  if (existsSync(complete)) return;
  mkdirSync(cacheRoot, { recursive: true });
  await whileLocked(`${dir}.lock`, async () => {
    if (existsSync(complete)) return; // another run has installed them meanwhile
    rmSync(dir, { recursive: true, force: true });
    await install(dir);
    writeFileSync(complete, '');
  });
}
