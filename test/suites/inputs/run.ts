// Files and options as people write them, against the programs that read them: the same meaning, or a refusal with its
// cause.
import { end, makeServer, type Server } from '../../harness/bootstrap/server.ts';
import type { Case } from '../../harness/suite/case.ts';
import { onServers } from '../../harness/suite/on-servers.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { libpqCases } from './files/libpq.ts';
import { pemCase } from './files/pem.ts';
import { regionFileCases } from './files/region-file.ts';
import { balancerCases } from './balancers.ts';
import { guardCases } from './guards/cases.ts';
import { valueCommandCases } from './values/commands.ts';
import { valueReaderCases } from './values/readers.ts';
import { agentIncludeCase } from './postgres-files/agent-include.ts';
import { changeCases } from './postgres-files/changes.ts';
import { readerCases } from './postgres-files/readers.ts';
import { pathCases } from './names/paths.ts';
import { roleNameCases } from './names/roles.ts';
import { sshCases } from './names/ssh.ts';

const cases: readonly Case<Server>[] = [
  ...guardCases,
  ...libpqCases,
  ...readerCases,
  ...changeCases,
  agentIncludeCase,
  ...regionFileCases,
  pemCase,
  ...balancerCases,
  ...valueCommandCases,
  ...valueReaderCases,
  ...pathCases,
  ...roleNameCases,
  ...sshCases,
];

await runSuite({
  cases,
  play: onServers({ prefix: '/var/tmp/cfi-', jobs: 2, open: makeServer, close: end }),
});
