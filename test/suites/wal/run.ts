// The WAL archive with real servers and the built executable.
import { onServers } from '../../harness/suite/on-servers.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { backlogCases } from './backlog.ts';
import { reachCases } from './reach.ts';
import { endSite, makeSite } from './site.ts';
import { startUp } from './start-up.ts';
import { tests } from './tests.ts';

await runSuite({
  cases: [...tests, ...backlogCases, ...reachCases, startUp],
  labels: ['data-safety'],
  play: onServers({ prefix: '/var/tmp/cfw-', jobs: 2, open: (rig, n) => makeSite(rig, `t${n}`), close: endSite }),
});
