// The handover of a crashed primary's unsent WAL.
import { onTestbed, type RegionCase } from '../../../harness/suite/on-testbed.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { cutHandover, fetchSlowly, loseNothing } from './crashes.ts';
import { inRegion } from './region.ts';
import { tellLoss, tellSynchronousLoss } from './told-loss.ts';

const cases = ([13, 18] as const).flatMap((version): RegionCase[] => [
  {
    name: `PostgreSQL ${version}: twenty crashes lose no commit, and need no rewind`,
    level: version === 18 ? 'release' : 'full',
    play: inRegion(version, loseNothing),
  },
  {
    name: `PostgreSQL ${version}: the primary restarts with all commits if the handover is cut off, at each step`,
    level: 'full',
    play: inRegion(version, cutHandover),
  },
]);

const slowLink: RegionCase = {
  name: 'the unsent WAL is fetched for as long as it arrives',
  level: 'release',
  play: inRegion(15, fetchSlowly),
};

const toldLoss: RegionCase = {
  name: 'a power loss discards commits: both nodes tell that until it is confirmed, and print one history',
  level: 'release',
  covers: ['confirm-loss', 'confirm-loss --plan'],
  play: inRegion(15, tellLoss),
};

const synchronousLoss: RegionCase = {
  name: 'mode sync: commits are reported as discarded only if the primary had continued alone',
  level: 'full',
  play: inRegion(15, tellSynchronousLoss),
};

await runSuite({
  cases: [...cases, slowLink, toldLoss, synchronousLoss],
  labels: ['data-safety'],
  play: onTestbed({ name: 'handover', from: 'bare' }),
});
