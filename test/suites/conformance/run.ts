// One test for each sentence of the OCF resource agent API, and of Pacemaker's chapter on agents, that demands
// something.
import { readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { endServers } from '../../harness/agent/servers.ts';
import { makeSide, type Rig, type Side } from '../../harness/agent/side.ts';
import { onServers } from '../../harness/suite/on-servers.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import type { Sentence } from './sentence.ts';
import { sentences } from './sentences.ts';

function logOf(side: Side): string {
  return readFileSync(join(side.root, 'n1/agent.log'), 'utf8').trimEnd().replace(/^/gm, '| ');
}

async function check(rig: Rig, { parameters, steps }: Sentence): Promise<readonly string[]> {
  const side = await makeSide({
    rig,
    agent: 'ours',
    root: join(rig.root, 'side'),
    nodes: ['n1'],
    parameters: parameters ?? {},
  });
  try {
    for (const step of steps) {
      const exit = await step.run(side);
      if (step.ours !== undefined && exit !== step.ours)
        return [`${step.says}: exit code ${String(exit)} instead of ${step.ours}\n${logOf(side)}`];
    }
    return [];
  } finally {
    await endServers(side);
  }
}

await runSuite({
  cases: sentences.map((sentence) => ({
    name: `${sentence.says}  [${sentence.source}]`,
    level: 'release',
    play: (rig: Rig) => check(rig, sentence),
  })),
  play: onServers({ prefix: join(tmpdir(), 'cfc-'), jobs: 1, open: (rig) => rig }),
});
