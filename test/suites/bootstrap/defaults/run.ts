// What a region is if its file leaves keys out.
import { onTestbed, type RegionCase } from '../../../harness/suite/on-testbed.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { refuseWrongFencing } from './fencing.ts';
import { buildFromLeastFile, buildFromRequiredFlags } from './new-region.ts';
import { upgradeAndHarden } from './running-region.ts';
import { meetStrangers } from './strangers.ts';

const cases: readonly RegionCase[] = [
  {
    name: 'a new host key is asked about, and the endpoint tells others only the health',
    level: 'release',
    play: meetStrangers,
  },
  {
    name: 'fencing that names strangers or logs in by HTTP is refused, and an unproved one is not green',
    level: 'release',
    play: refuseWrongFencing,
  },
  {
    name: 'a file written by hand without mode and tls gives a synchronous, encrypted region',
    level: 'release',
    play: buildFromLeastFile,
  },
  {
    name: 'a region of 1.3.0 stays as it was in the upgrade, and then gets sync and TLS',
    level: 'release',
    play: upgradeAndHarden,
  },
  {
    name: 'the required flags of cfha init give a region that loses no row, hides rows and passwords, and restores',
    level: 'release',
    play: buildFromRequiredFlags,
  },
];

await runSuite({ cases, labels: ['data-safety', 'security'], play: onTestbed({ name: 'defaults', from: 'bare' }) });
