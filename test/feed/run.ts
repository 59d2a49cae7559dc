// cfha feed with real servers: regions, their standbys and a global database.
import { onServers } from '../suite/on-servers.ts';
import { runSuite } from '../suite/suite.ts';
import { failoverCases } from './failover.ts';
import { cases } from './cases.ts';
import { makeWorld, stopWorld } from './servers.ts';
import { changeCases } from './changes.ts';
import { largeCase } from './large.ts';

await runSuite({
  cases: [...cases, ...changeCases, ...failoverCases, largeCase],
  play: onServers({ prefix: '/var/tmp/cff-', jobs: 2, open: makeWorld, close: stopWorld }),
});
