// The differential test: the agent of resource-agents and ours, through the same scenarios, on real servers.
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Scenario } from '../../harness/agent/scenario.ts';
import type { Rig } from '../../harness/agent/side.ts';
import { say, type Case } from '../../harness/suite/case.ts';
import { onServers } from '../../harness/suite/on-servers.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { everywhere } from './deviations.ts';
import { play } from './play.ts';
import { allScenarios } from './scenarios/all.ts';

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

const caseOf = (scenario: Scenario): Case<Rig> => ({
  name: scenario.name,
  level: scenario.level ?? 'full',
  play: async (rig) => {
    const { problems, ms, writes } = await play(rig, scenario, everywhere);
    say(`     ${scenario.name}: upstream ${seconds(ms.upstream)}, ours ${seconds(ms.ours)}; writes ${writes}`);
    return problems;
  },
});

await runSuite({
  cases: allScenarios().map(caseOf),
  play: onServers({ prefix: join(tmpdir(), 'cfd-'), jobs: 2, open: (rig) => rig }),
});
