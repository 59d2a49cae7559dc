// The facts that the product declares in tables: the agent's interface, node attributes, routes, metrics, checks,
// alerts and wal.conf.
import { loadConstant } from './modules.ts';

type Table = Readonly<{ places: readonly string[]; describe: (key: string, row: never) => readonly string[] }>;

const tables: readonly Table[] = [
  {
    places: ['meta/parameters.ts#parameters'],
    describe: (name, row: { type: string; default: string }) => [
      `agent parameter ${name} takes ${row.type}`,
      `agent parameter ${name} default ${JSON.stringify(row.default)}`,
    ],
  },
  { places: ['meta/actions.ts#actionNames'], describe: (_, name: string) => [`agent action ${name}`] },
  {
    places: ['meta/exit-codes.ts#exitCodes', 'meta/exits.ts#exits'],
    describe: (_, { code }: { code: number }) => [`agent exits ${code}`],
  },
  {
    places: ['meta/attributes.ts#attributes'],
    describe: (_, { name, lifetime }: { name: (resource: string) => string; lifetime: string }) => [
      `attribute ${name('RESOURCE')} lifetime ${lifetime}`,
    ],
  },
  { places: ['meta/job-results.ts#jobNames'], describe: (_, job: string) => [`attribute of the job ${job}`] },
  {
    places: ['serve/paths.ts#requestsByPath', 'health/paths.ts#requestsByPath', 'health/question.ts#names'],
    describe: (path) => [`route ${path}`],
  },
  {
    places: ['serve/paths.ts#fixedValueParameters', 'health/paths.ts#fixedValueParameters'],
    describe: (parameter) => [`route parameter ${parameter}`],
  },
  {
    places: ['serve/metrics/declarations.ts#metrics', 'health/metrics/declarations.ts#metrics'],
    describe: (name, { type, label = '' }: { type: string; label?: string }) => [`metric ${name}{${label}} ${type}`],
  },
  {
    places: ['verify/static/checks.ts#staticChecks', 'verify/checks.ts#checks'],
    describe: (_, { code }: { code: string }) => [`code ${code}`],
  },
  ...['writing', 'loss', 'failover', 'upkeep'].map((effect) => ({
    places: [`status/judge/conditions.ts#${effect}Conditions`],
    describe: (_: string, { name }: { name: string }) => [`condition ${name} ${effect}`],
  })),
  {
    places: ['serve/metrics/alerts.ts#alerts', 'health/metrics/alerts.ts#alerts'],
    describe: (name) => [`alert ${name}`],
  },
  {
    places: ['wal/settings.ts#defaultSettings', 'wal/settings.ts#defaults'],
    describe: (key, value: unknown) => [`file wal.conf ${key} default ${JSON.stringify(value ?? null)}`],
  },
];

export async function listTableFacts(tree: string): Promise<readonly string[]> {
  const facts: string[] = [];
  for (const { places, describe } of tables) {
    const rows = Object.entries((await loadConstant(tree, places)) ?? {});
    facts.push(...rows.flatMap(([key, row]) => describe(key, row as never)));
  }
  return facts;
}
