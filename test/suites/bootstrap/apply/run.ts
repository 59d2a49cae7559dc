// Plays a team that runs one region from two folders, and three seeded journeys through the features together.
import { chooseCases } from '../../../harness/suite/entry.ts';
import { onTestbed } from '../../../harness/suite/on-testbed.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { applyCases } from './apply/cases.ts';
import { listJourneyCases } from './journey/cases.ts';
import { recordCases } from './record/cases.ts';
import { statusCases } from './status.ts';
import { onTeam, type TeamCase } from './team.ts';

const teamCases: readonly TeamCase[] = [...recordCases, ...applyCases, ...statusCases];

const play = onTestbed({ name: 'apply', mode: 'sync', nodes: 3 });

await runSuite({
  cases: (options) => {
    const isAlone = chooseCases(teamCases, options).length === 1;
    return [...teamCases.map((one) => onTeam(one, isAlone)), ...listJourneyCases(options.seed)];
  },
  play,
});
