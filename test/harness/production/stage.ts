// The world of one case: a version of PostgreSQL, a seed, and file systems that end with the case.
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import type { Rig } from '../agent/side.ts';
import { makeFolder, makeWorld, stopWorld, type World } from '../backup/servers.ts';
import { ensureInstallation, type MajorVersion } from '../postgres/installations.ts';
import { say, type Case } from '../suite/case.ts';
import type { Level } from '../suite/entry.ts';
import type { Options } from '../suite/options.ts';

/** `rig.programs` are those of `major`. */
export type Stage = World & Readonly<{ major: MajorVersion; seed: number | undefined }>;

export type ProductionCase = Readonly<{
  name: string;
  /** The versions that the case is played with; 13, 15 and 18 if left out. */
  versions?: readonly MajorVersion[];
  /** `sampled` if left out. A case of every default run is played there with PostgreSQL 15, and sampled with the others. */
  level?: Level;
  covers?: readonly string[];
  play: (stage: Stage) => Promise<void>;
}>;

export type Slot = Readonly<{ rig: Rig; n: number }>;

const usualVersions: readonly MajorVersion[] = [13, 15, 18];

/** Returns a test for each case and version. `--postgres` selects one version, also an unusual one. */
export function forEachVersion(cases: readonly ProductionCase[], { postgres }: Options): readonly Case<Slot>[] {
  return (postgres === undefined ? usualVersions : [postgres]).flatMap((major) =>
    cases
      .filter(({ versions }) => versions?.includes(major) ?? true)
      .map((one) => ({
        name: `PostgreSQL ${major}: ${one.name}`,
        level: one.level === 'default' && major !== 15 ? 'sampled' : (one.level ?? 'sampled'),
        covers: one.covers,
        play: async ({ rig, n }: Slot, { seed, keep }: Options): Promise<void> => {
          const programs = await ensureInstallation(major, say);
          const stage = { ...makeWorld({ ...rig, programs }, n), major, seed };
          try {
            await one.play(stage);
          } finally {
            await stopWorld(stage);
            if (!keep) removeFiles(stage);
          }
        },
      })),
  );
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
