// Plays each ending once, and judges both the recovery and the history.
import type { Ending } from '../../../harness/endings/ending.ts';
import { endings } from '../../../harness/endings/endings.ts';
import { summary } from '../../../harness/endings/play.ts';
import { monitoredCase } from '../../../harness/region/kinds/monitored.ts';
import { installPackages } from '../../../harness/suite/debian-packages.ts';
import { onTestbed, type RegionCase } from '../../../harness/suite/on-testbed.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { playAndCheckHistory } from './history.ts';

/**
 * The endings of the gate load the region that other suites have saved. A full disk leaves pg_wal on a mount, which
 * prevents a clone.
 */
const mayClone = ({ level, name }: Ending): boolean => level === 'full' && !name.includes('disk');

await runSuite({
  cases: endings.map((ending): RegionCase => ({
    ...monitoredCase(ending.name, (region) => playAndCheckHistory(region, ending), ending.level),
    covers: ending.covers,
    parameters: mayClone(ending) ? { rejoin: 'rewind,clone' } : {},
    ends: /disk|base backup/.test(ending.name) ? 'otherwise' : 'as it began',
  })),
  labels: ['data-safety'],
  play: (cases, options) => {
    installPackages({ curl: '/usr/bin/curl' });
    return onTestbed()(cases, options);
  },
  summary,
});
