// cfha maintain-tables and cfha scan with real servers.
import { makeWorld, stopWorld } from '../../harness/backup/servers.ts';
import { onServers } from '../../harness/suite/on-servers.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { cases } from './cases.ts';
import { lostFileCases } from './lost-files.ts';
import { obstacleCases } from './obstacles.ts';
import { scanCases } from './scan.ts';
import { workloadCase } from './workload.ts';

await runSuite({
  cases: [...cases, ...scanCases, ...lostFileCases, ...obstacleCases, workloadCase],
  labels: ['data-safety'],
  play: onServers({ prefix: '/var/tmp/cfm-', jobs: 1, open: makeWorld, close: stopWorld }),
});
