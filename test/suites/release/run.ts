// What a release consists of, checked without a testbed. test/suites/packages/run.ts installs the packages on nodes.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { playIn } from '../../harness/suite/case.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { completionCases } from './completion.ts';
import { fenceAgentCases } from './fence-agents.ts';
import { manualCases } from './manual.ts';
import { packageCases } from './packages.ts';
import { openWorkshop } from './workshop.ts';

await runSuite({
  cases: [...manualCases, ...completionCases, ...fenceAgentCases, ...packageCases],
  play: async (cases, options) => {
    const folder = mkdtempSync(join(tmpdir(), 'cfha-release-'));
    const workshop = openWorkshop(folder);
    try {
      return await playIn(workshop, cases, options);
    } finally {
      rmSync(folder, { recursive: true });
    }
  },
});
