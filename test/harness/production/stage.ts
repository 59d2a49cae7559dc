// The world of one case: a version of PostgreSQL, a seed, and file systems that end with the case.
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import type { Rig } from '../agent/side.ts';
import { makeFolder, makeWorld, stopWorld, type World } from '../backup/servers.ts';
import { ensureInstallation, isInstallable, type MajorVersion } from '../postgres/installations.ts';
import { say, type Case } from '../suite/case.ts';
import { takeTurn, type Level } from '../suite/entry.ts';
import type { Options } from '../suite/options.ts';

/** `rig.programs` are those of `major`. `next`: the version after an upgrade, if it is not the usual one. */
export type Stage = World & Readonly<{ major: MajorVersion; next?: MajorVersion; seed: number | undefined }>;

export type ProductionCase = Readonly<{
  name: string;
  /** The versions that the case is played with in turn; 13, 15 and 18 if left out. */
  versions?: readonly MajorVersion[];
  /** `release` if left out. */
  level?: Level;
  covers?: readonly string[];
  play: (stage: Stage) => Promise<void>;
}>;

export type Slot = Readonly<{ rig: Rig; n: number }>;

const usualVersions: readonly MajorVersion[] = [13, 15, 18];

/**
 * Successive seeds give a case each of its versions that this machine can get, once with every feature and once with a
 * drawn combination. `--postgres` selects one version, also an unusual one.
 */
export function dealVersions(cases: readonly ProductionCase[], { postgres }: Options): readonly Case<Slot>[] {
  return cases
    .filter(({ versions }) => postgres === undefined || (versions?.includes(postgres) ?? true))
    .map(({ name, level = 'release', covers, versions = usualVersions, play }) => ({
      name,
      level,
      covers,
      play: async ({ rig, n }, { seed, keep }) => {
        const turn = seed + crc32(name);
        const available = versions.filter(isInstallable);
        const major = postgres ?? takeTurn(available.length > 0 ? available : versions, turn);
        const isDrawn = takeTurn([false, true], Math.floor(turn / versions.length));
        say(`-- PostgreSQL ${major}, ${isDrawn ? 'drawn' : 'all'} features`);
        const programs = await ensureInstallation(major, say);
        const stage = { ...makeWorld({ ...rig, programs }, n), major, seed: isDrawn ? turn : undefined };
        try {
          await play(stage);
        } finally {
          await stopWorld(stage);
          if (!keep) removeFiles(stage);
        }
      },
    }));
}

function removeFiles({ root }: Stage): void {
  const mounts = readFileSync('/proc/self/mounts', 'utf8').split('\n');
  for (const point of mounts.map((line) => (line.split(' ')[1] ?? '').replaceAll('\\040', ' ')).toReversed())
    if (point.startsWith(`${root}/`)) execFileSync('umount', ['--lazy', point]);
  rmSync(root, { recursive: true });
}

/** Mounts an empty file system that belongs to postgres. */
export function mountVolume({ owner }: Rig, path: string, size = '4g'): void {
  makeFolder(path);
  execFileSync('mount', [
    '-t',
    'tmpfs',
    '-o',
    `size=${size},mode=700,uid=${owner.uid},gid=${owner.gid}`,
    'volume',
    path,
  ]);
}
