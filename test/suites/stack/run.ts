// What cfha assumes about the programs that it drives, against these programs.
import { end, makeServer, type Server } from '../../harness/bootstrap/server.ts';
import { gateCases } from './gate.ts';
import { guideLayoutCases } from './guide-layouts.ts';
import { readersVipCases } from './readers-vip.ts';
import type { Case } from '../../harness/suite/case.ts';
import { onServers } from '../../harness/suite/on-servers.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { enterpriseLinuxCases } from './enterprise-linux/cases.ts';
import { clusterStackCases } from './cluster-stack.ts';
import { fencingCases } from './fencing/cases.ts';
import { confinedOutputCase } from './confined-output.ts';
import { listSchedulerCases } from './scheduler.ts';
import { sshConfigCases } from './ssh-config.ts';
import { systemFileCases } from './system-files/cases.ts';

const cases: readonly Case<Server>[] = [
  ...enterpriseLinuxCases,
  confinedOutputCase,
  ...clusterStackCases,
  ...fencingCases,
  ...gateCases,
  ...guideLayoutCases,
  ...readersVipCases,
  ...sshConfigCases,
  ...systemFileCases,
];

await runSuite({
  cases: ({ seed }) => [...cases, ...listSchedulerCases(seed)],
  play: onServers({ prefix: '/var/tmp/cfo-', jobs: 2, open: makeServer, close: end }),
});
