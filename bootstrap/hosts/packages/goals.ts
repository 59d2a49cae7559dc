// The first goal: all nodes have the required packages. This goal is checked with survey.ts. The other goals are
// checked with the look (look/call.ts), which needs programs from these packages.
import { selectServerVersion } from '../../../region/inventory/node-layout.ts';
import type { Goal } from '../../engine/goal.ts';
import {
  defaultVersionWord,
  findMissingSoftware,
  installScripts,
  isMissingProgram,
  listMissingPackages,
} from './packages.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import type { Survey } from '../survey.ts';

export type SurveysByHost = Readonly<Record<string, Survey>>;

/** Returns the goal that all packages are installed; none without `packages: install` in the region file. */
export function buildPackagesInstalledGoals(spec: RegionSpec): Goal<SurveysByHost>[] {
  if (spec.packages !== 'install') return [];
  const { version } = spec.postgres;
  const software = spec.pair === undefined ? 'the cluster software, the fence agents' : 'the programs of a site';
  return [
    {
      id: 'nodes/packages',
      title: `${software} and ${describeServer(String(version ?? defaultVersionWord))} are installed on all nodes`,
      lacks: (surveys) =>
        Object.entries(surveys).flatMap(([host, survey]) =>
          findMissingSoftware(spec, survey).map(({ what }) => `${host}: no ${what}`),
        ),
      commands: (surveys) =>
        Object.entries(surveys).flatMap(([host, survey]) => {
          const lacks = findMissingSoftware(spec, survey);
          if (lacks.length === 0 || survey.family === 'other') return [];
          const server = lacks.some((lack) => !isMissingProgram(lack)) ? selectVersionToInstall(spec, surveys) : '';
          const names = listMissingPackages(lacks);
          const installed = [...(server === '' ? [] : [describeServer(server)]), ...names].join(', ');
          return [
            {
              on: host,
              summary: `install ${installed}`,
              run: ['sh', '-euc', installScripts[survey.family], 'packages', server, ...names] as const,
            },
          ];
        }),
    },
  ];
}

const describeServer = (version: string): string =>
  version === defaultVersionWord ? 'PostgreSQL' : `PostgreSQL ${version}`;

/** Without `postgres.version`, a new node gets the version of the others, even if its distribution has moved on. */
function selectVersionToInstall(spec: RegionSpec, surveys: SurveysByHost): string {
  const equipped = Object.values(surveys).filter(({ servers }) => Object.keys(servers).length > 0);
  return String(spec.postgres.version ?? selectServerVersion(spec, equipped) ?? defaultVersionWord);
}
