// Regions on Debian 13 whose servers, names and files are as awkward as real ones.
import { casesOf } from '../../../harness/suite/chain.ts';
import { onTestbed } from '../../../harness/suite/on-testbed.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { fencePasswordAdopted } from './adoption.ts';
import { hardenServers } from './hardening.ts';
import { steps } from './steps.ts';

await runSuite({
  cases: [...casesOf({ name: 'hardened servers', level: 'full', begin: hardenServers, steps }), fencePasswordAdopted],
  play: onTestbed({ name: 'stack', suite: 'trixie' }),
});
