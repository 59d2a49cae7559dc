// Plays the reports of what broke other tools that need no region, and prints what happens.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isEnclosed } from '../../../harness/postgres/rig.ts';
import { playHere, type Case as Test } from '../../../harness/suite/case.ts';
import { none, sum, type Counts } from '../../../harness/suite/counts.ts';
import type { Level } from '../../../harness/suite/entry.ts';
import { onServers } from '../../../harness/suite/on-servers.ts';
import type { Options } from '../../../harness/suite/options.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { readCases } from './all-cases.ts';
import { levelOf, type Case, type Setup } from './case.ts';
import { closeServers, functionTest, labelOf, openServers, results, serversTest, type Servers } from './play.ts';
import { countsOf, tableText, type Result } from './result.ts';

const playServers = onServers({ prefix: join(tmpdir(), 'cfr-'), jobs: 2, open: openServers, close: closeServers });

/** Servers need namespaces of their own, where this program runs once more and leaves its results in a file. */
const fileVariable = 'CFHA_REPORTS_RESULTS';

async function playEnclosed(tests: readonly Test<Servers>[], options: Options): Promise<Counts> {
  if (tests.length === 0) return none;
  const folder = mkdtempSync(join(tmpdir(), 'cfha-reports-'));
  const file = join(folder, 'results.json');
  process.env[fileVariable] = file;
  try {
    await playServers(tests, options);
    const played = JSON.parse(readFileSync(file, 'utf8')) as readonly Result[];
    results.push(...played);
    return countsOf(played);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

type Entry = Readonly<{ name: string; level: Level; report: Case }>;

async function play(chosen: readonly Entry[], options: Options): Promise<Counts | undefined> {
  const select = <S extends Setup>(setup: S) =>
    chosen.map(({ report }) => report).filter((each): each is Extract<Case, { setup: S }> => each.setup === setup);
  const servers = select('servers').map(serversTest);
  const file = process.env[fileVariable];
  if (isEnclosed() && file !== undefined) {
    await playServers(servers, options);
    writeFileSync(file, JSON.stringify(results));
    return undefined;
  }
  return sum([await playHere(select('function').map(functionTest), options), await playEnclosed(servers, options)]);
}

await runSuite({
  cases: (await readCases())
    .filter(({ setup }) => setup !== 'testbed')
    .map((report) => ({ name: labelOf(report), level: levelOf(report), report })),
  play,
  summary: () => tableText(results),
});
