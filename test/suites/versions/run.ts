// The suites on real servers, played with every major version of PostgreSQL; a table shows what passed with which.
import { root } from '../../harness/checkout.ts';
import { alignColumns } from '../../harness/figures.ts';
import { majorVersions, ensureInstallation, type MajorVersion } from '../../harness/postgres/installations.ts';
import { playHere, say, type Case } from '../../harness/suite/case.ts';
import { countsOfOutput, findUnpassed, judged, type Counts } from '../../harness/suite/counts.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { must, run } from '../../harness/testbed/processes.ts';

type Played = Readonly<{
  /** The heading of the column. */
  what: string;
  suite: string;
  options: readonly string[];
  /** By default all. */
  versions?: readonly MajorVersion[];
}>;

const newest: readonly MajorVersion[] = majorVersions.slice(-1);
const outermost: readonly MajorVersion[] = [majorVersions[0], ...newest];

const selectCases = (...texts: readonly string[]): readonly string[] => texts.flatMap((text) => ['--case', text]);

const suites: readonly Played[] = [
  { what: 'start, monitor, promote, demote', suite: 'differential', options: ['--case', 'the life of a pair'] },
  { what: 'rejoin by rewind and clone', suite: 'rejoin', options: ['--case', 'diverged former primary'] },
  { what: 'WAL archive', suite: 'wal', options: [], versions: outermost },
  { what: 'new instance, roles, TLS', suite: 'access', options: [] },
  { what: 'OCF API', suite: 'conformance', options: [] },
  { what: 'killed at every step', suite: 'executable', options: [], versions: outermost },
  { what: 'pg_control, wait events', suite: 'data', options: selectCases('version:') },
  { what: 'feed', suite: 'feed', options: selectCases('apply-ddl changes', 'skip shows'), versions: newest },
  {
    what: 'backups',
    suite: 'data',
    options: selectCases('prove:', 'check:', 'each kind of DROP', 'after the printed SQL', 'a time after a late'),
    versions: newest,
  },
];

type Row = { release: string; readonly cells: Map<string, Counts> };
const rows = new Map<MajorVersion, Row>();

async function readRelease(major: MajorVersion): Promise<string> {
  const output = await must(`${await ensureInstallation(major, say)}/postgres`, ['--version']);
  return /\d+\.\d+/.exec(output)?.[0] ?? output.trim();
}

async function playSuite(major: MajorVersion, { what, suite, options }: Played): Promise<readonly string[]> {
  const row = rows.get(major) ?? { release: await readRelease(major), cells: new Map<string, Counts>() };
  rows.set(major, row);
  const args = [`test/suites/${suite}/run.ts`, '--postgres', String(major), ...options];
  const { code, stdout, stderr } = await run({ file: process.execPath, args }, { cwd: root });
  const lines = stdout.split('\n');
  const counts = judged(countsOfOutput(lines), code);
  row.cells.set(what, counts);
  const command = `scripts/test ${suite} ${args.slice(1).join(' ')}`;
  // The run's summary repeats only the first lines, so the failed tests precede the whole output.
  return counts.failed === 0 ? [] : [command, ...findUnpassed(lines), stdout, stderr];
}

const cell = (counts: Counts | undefined): string => {
  if (counts === undefined) return '';
  return counts.failed === 0 ? `${counts.passed} passed` : `${counts.failed} FAILED`;
};

function formatTable(): string {
  const played = suites.filter(({ what }) => [...rows.values()].some(({ cells }) => cells.has(what)));
  const lines = [
    ['PostgreSQL', ...played.map(({ what }) => what)],
    ...[...rows.values()].map(({ release, cells }) => [release, ...played.map(({ what }) => cell(cells.get(what)))]),
  ];
  return alignColumns(lines);
}

await runSuite<Case<undefined>>({
  cases: majorVersions.flatMap((major) =>
    suites
      .filter(({ versions }) => versions?.includes(major) ?? true)
      .map((played) => ({
        name: `PostgreSQL ${major}: ${played.what}`,
        level: 'full',
        play: () => playSuite(major, played),
      })),
  ),
  play: (cases, options) => playHere(cases, options),
  summary: formatTable,
});
