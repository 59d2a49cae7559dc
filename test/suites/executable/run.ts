// Tests the built executable on real servers. The cases kill it at every step and call it again, and stop servers with
// any configuration. Other cases check the messages about a server that dies, and search for leaked secrets.
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cases } from '../../harness/agent/interruption/actions.ts';
import { listInterruptions } from '../../harness/agent/interruption/interrupted.ts';
import { onServers } from '../../harness/suite/on-servers.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { nodeCallCases } from './node-calls.ts';
import { brokenStops, deadServer, overTcp, secrets, slowStartup } from './properties.ts';
import { atTerminal } from './terminal.ts';

await runSuite({
  cases: [
    ...cases.flatMap(listInterruptions),
    ...brokenStops,
    ...overTcp,
    deadServer,
    slowStartup,
    secrets,
    atTerminal,
    ...nodeCallCases,
  ],
  play: onServers({ prefix: join(tmpdir(), 'cfe-'), jobs: 3, open: (rig) => rig }),
});
