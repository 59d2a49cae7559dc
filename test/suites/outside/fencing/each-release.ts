import { inRelease, type Release } from '../../../harness/platforms/in-release.ts';
import type { Case } from '../../../harness/suite/case.ts';
import type { Level } from '../../../harness/suite/entry.ts';
import { suites } from '../../../harness/testbed/disks/rootfs.ts';

/** Returns a case for each Debian release. `level` is that of Debian 12, the only root filesystem of the default run. */
export function inEachRelease(name: string, level: Level, play: (release: Release) => Promise<void>): Case<unknown>[] {
  return suites.map((suite) => ({
    name: `${name} (${suite})`,
    level: suite === 'bookworm' ? level : 'full',
    play: () => inRelease(suite, play),
  }));
}
