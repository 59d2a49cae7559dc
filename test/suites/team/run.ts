// Plays a team that runs one region from two folders.
import { onTestbed } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { applyCases } from './apply/cases.ts';
import { statusCases } from './status.ts';
import { onTeam, type TeamCase } from './team.ts';

const teamCases: readonly TeamCase[] = [...applyCases, ...statusCases];

const play = onTestbed({ name: 'team', mode: 'sync', nodes: 3 });

await runSuite({
  cases: teamCases,
  play: (cases, options) =>
    play(
      cases.map((one) => onTeam(one, cases.length === 1)),
      options,
    ),
});
