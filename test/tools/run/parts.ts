// The parts of the test suite, as data: what scripts/test can run, and how.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** How the counts of a part are found: one test for the whole command, jest's report, or its own last line. */
export type Counting = 'as one' | 'by jest' | 'by its last line';

export type Command = readonly [program: string, ...args: string[]];

/** The testbed of all parts, and how it is removed. */
const testbedName = 'test';
export const cleanUp: Command = ['node', 'test/harness/testbed/main.ts', 'down', '--wipe', '--name', testbedName];

/** What is run by default (the tests that must not break), and by `--only` and `--full`: the core, if not given. */
type Commands =
  Readonly<{ core: Command; whole?: Command }> | Readonly<{ core?: undefined; /** Only there. */ whole: Command }>;

export type Part = Readonly<{
  name: string;
  title: string;
  /** Fast parts need no testbed and together take three to eight minutes on two cores. */
  fast: boolean;
  counting: Counting;
  needsRoot?: true;
  /** The testbed on which it boots nodes: that of all parts, or one of its own. Other suites use PostgreSQL servers on this machine. */
  testbed?: 'shared' | 'own';
  /** No other suite runs beside it: it emulates processors, or needs most of the disk. */
  alone?: true;
  /** The whole suite limits the gaps that clients see, so it has the host alone. Other suites would lengthen those gaps. */
  timed?: true;
  /** Of a suite: the command without options. */
  program?: Command;
  /** A part that takes longer than this is stopped, and has failed: [core, whole]. Generous, because two suites run at a time. */
  minutes: readonly [number, number];
}> &
  Commands;

/** Whether a part leaves the testbed of all parts there. */
export function usesTestbed({ core, whole }: Part): boolean {
  return [...(core ?? []), ...(whole ?? [])].includes('--keep');
}

/** Before the first part that is tried with the executable: an old one would be tested otherwise, or none. */
export const buildExecutable: Command = ['node', 'scripts/build.ts'];

/** The command of an extent. */
export function commandOf(part: Part, whole: boolean): Command {
  if (part.core === undefined) return part.whole;
  return (whole ? part.whole : undefined) ?? part.core;
}

const quick = { fast: true, counting: 'as one', minutes: [20, 20] } as const;

function tool(name: string, ...args: readonly string[]): Command {
  return ['node', `node_modules/${name}`, ...args];
}

/** The folders whose directions are checked: those of `npm run directions`. */
function directed(): readonly string[] {
  const file = readFileSync(join(import.meta.dirname, '../../../package.json'), 'utf8');
  const { scripts } = JSON.parse(file) as { scripts: { directions: string } };
  return scripts.directions.split(' ').slice(1);
}

const asRoot = { fast: false, counting: 'by its last line', needsRoot: true } as const;

type SuiteSpec = Readonly<{
  minutes: Part['minutes'];
  /** The words after `node`; test/NAME/run.ts if left out. */
  program?: readonly string[];
  /** Plays on the testbed of all parts, which the run removes at its end: a region is built once. */
  shared?: true;
  /** Boots nodes of a testbed of its own. */
  nodes?: true;
  alone?: true;
  timed?: true;
}>;

/** A suite. `--core` limits it to the tests that are played by default; 0 minutes for them: there are none. */
function suite(name: string, title: string, { program: words, shared, nodes, ...limits }: SuiteSpec): Part {
  const program: Command = ['node', ...(words ?? [`test/suites/${name}/run.ts`])];
  const whole: Command = [...program, ...(shared ? ['--name', testbedName, '--keep'] : [])];
  const testbed = shared ? { testbed: 'shared' as const } : nodes ? { testbed: 'own' as const } : {};
  const commands = limits.minutes[0] === 0 ? { whole } : { core: [...whole, '--core'] as const, whole };
  return { ...asRoot, name, title, program, ...limits, ...testbed, ...commands };
}

/** What `--only` still accepts for a part that has another name now. */
export const formerNames: Readonly<Record<string, string>> = { global: 'sites' };

export const parts: readonly Part[] = [
  { ...quick, name: 'types', title: 'types (tsc)', core: tool('typescript/bin/tsc', '-p', '.') },
  { ...quick, name: 'lint', title: 'lint (eslint)', core: tool('eslint/bin/eslint.js', '.') },
  { ...quick, name: 'format', title: 'formatting (prettier)', core: tool('prettier/bin/prettier.cjs', '--check', '.') },
  {
    ...quick,
    name: 'directions',
    title: 'folder directions (dependency-cruiser)',
    core: tool('dependency-cruiser/bin/dependency-cruiser.mjs', ...directed()),
  },
  { ...quick, name: 'dead', title: 'dead code (knip)', core: tool('knip/bin/knip.js') },
  {
    ...quick,
    name: 'docs-current',
    title: 'generated pages are up to date',
    core: ['node', 'scripts/docs.ts', '--check'],
  },
  {
    ...quick,
    name: 'shell',
    title: 'every shell program that runs on a node (shellcheck)',
    counting: 'by its last line',
    core: ['node', 'test/suites/shell/run.ts'],
  },
  {
    ...quick,
    name: 'wording',
    title: 'the words of the field, in code, tests and pages',
    counting: 'by its last line',
    core: ['node', 'test/suites/wording/run.ts', ...directed(), 'docs', '*.md'],
  },
  {
    ...quick,
    name: 'unit',
    title: 'unit tests (jest)',
    counting: 'by jest',
    core: ['node', '--experimental-vm-modules', '--no-warnings', 'node_modules/jest/bin/jest.js'],
  },
  {
    ...quick,
    name: 'build',
    title: 'the executable is built and starts',
    counting: 'by its last line',
    core: ['node', 'test/suites/build/run.ts'],
  },
  suite('packages', 'the Debian package and the RPM, made, installed, upgraded and removed', {
    minutes: [0, 60],
    program: ['test/suites/packages/run.ts'],
    shared: true,
  }),
  suite('release', 'manual pages, completion, examples of fence agents; lintian, rpmlint, arm64, the signed archive', {
    minutes: [15, 60],
  }),
  suite('docs', 'the commands of docs/getting-started.md, as printed, on bare servers', {
    minutes: [0, 45],
    nodes: true,
  }),
  suite('newcomer', 'the README’s commands on bare Debian 12 and 13; first steps that fail', {
    minutes: [0, 180],
    nodes: true,
  }),
  suite('executable', 'the executable on real servers, killed at every step', { minutes: [30, 30] }),
  suite(
    'hostile',
    'root trusts no input: every path that postgres can write, in every hostile shape, under every action',
    { minutes: [40, 240] },
  ),
  suite('conformance', 'the sentences of the OCF resource agent API', { minutes: [20, 20] }),
  {
    ...asRoot,
    name: 'ocft',
    title: 'upstream’s own tests (ocft, ocf-tester, schemas) against our agent',
    core: ['node', 'test/suites/ocft/run.ts'],
    minutes: [30, 30],
  },
  suite('testbed', 'the testbed behaves as servers do', { minutes: [30, 30], nodes: true }),
  suite('differential', 'upstream’s agent and ours, side by side', { minutes: [30, 120] }),
  suite('migration', 'from pgsql to cfpgsql and back, while the database runs', {
    minutes: [30, 60],
    nodes: true,
    timed: true,
  }),
  suite(
    'rejoin',
    'the evidence about a former primary, against PostgreSQL’s own word on random histories; rejoins killed anywhere',
    { minutes: [20, 60] },
  ),
  suite('wal', 'the WAL archive with real servers: faults, two primaries, pruning', { minutes: [15, 15] }),
  suite('backup', 'cfha backup with real servers: restores across failovers, damage, pgBackRest, Barman', {
    minutes: [15, 150],
  }),
  suite('maintenance', 'cfha maintenance and cfha scan with real servers: bloat, the governor, kills, changed bytes', {
    minutes: [15, 60],
  }),
  suite('production', 'the commands that handle data, on a production database with PostgreSQL 13, 15 and 18', {
    minutes: [20, 120],
  }),
  suite('jobs', 'backups, maintenance, scans and poolers of a region file, on the testbed', {
    minutes: [0, 60],
    shared: true,
  }),
  suite('update', 'cfha update on the testbed: node by node, and major versions, killed at every step', {
    minutes: [0, 90],
    shared: true,
  }),
  suite('bring', 'databases of other major versions become those of a region', { minutes: [20, 30] }),
  suite('bring-regions', 'cfha bootstrap on the testbed: 10 GB of PostgreSQL 13 become a region of 17, both ways', {
    minutes: [0, 90],
    nodes: true,
    alone: true,
    program: ['test/suites/bring/regions/run.ts'],
  }),
  suite('versions', 'the suites on real servers with PostgreSQL 13 to 18', { minutes: [30, 120] }),
  suite('feed', 'cfha feed with real servers: two regions, a global database, a failover', { minutes: [20, 90] }),
  suite('feed-regions', 'cfha feed on the testbed: nine role changes, cuts, conflicts, the limit of WAL', {
    minutes: [0, 180],
    nodes: true,
    program: ['test/suites/feed/regions/run.ts'],
  }),
  suite('health', 'cfha serve with real servers and HAProxy: roles, freezes, lag, load', { minutes: [15, 15] }),
  suite('bootstrap', 'cfha bootstrap: from bare servers, interrupted, repeated, refused', {
    minutes: [30, 90],
    shared: true,
  }),
  suite('region', 'a region survives', {
    minutes: [30, 60],
    shared: true,
    timed: true,
  }),
  suite('releases', 'Debian 11 and 13: from bare servers, and what a region survives', {
    minutes: [0, 60],
    nodes: true,
    timed: true,
  }),
  suite('el', 'nodes in the shape of EL 8, 9 and 10, with AppStream’s and PGDG’s paths', {
    minutes: [25, 120],
    shared: true,
  }),
  suite('machines', 'nodes with their own kernel, in qemu: panic, lost cache, hang, clock, reboot, SELinux, sbd', {
    minutes: [0, 180],
    alone: true,
    nodes: true,
  }),
  suite('nfs', 'the WAL archive on the kernel’s NFS server, in qemu: root_squash, full, stale, dead; SELinux, LVM', {
    minutes: [0, 120],
    alone: true,
    nodes: true,
  }),
  suite('cron', 'a pair of sites with the reference’s cron job, and with an ssh user who may only run sudo cfha', {
    minutes: [0, 40],
    nodes: true,
  }),
  suite('matrix', 'Debian 11 to 13, the shapes of EL 8 to 10, four and five nodes: from bootstrap to migration', {
    minutes: [0, 240],
    nodes: true,
  }),
  suite('saturation', 'a saturated server is not a dead one', { minutes: [0, 30], shared: true }),
  suite('fast', 'the watcher and the short timeouts: failures are answered early, and nothing else is', {
    minutes: [15, 240],
    shared: true,
  }),
  suite('endings', 'every ending: two nodes again, and nothing lost', {
    minutes: [30, 120],
    shared: true,
    timed: true,
  }),
  {
    name: 'simulation',
    title: 'simulated regions: no acknowledged commit is lost, whatever comes when',
    fast: false,
    counting: 'by its last line',
    program: ['node', 'test/suites/simulation/run.ts'],
    core: ['node', 'test/suites/simulation/run.ts'],
    minutes: [15, 15],
  },
  suite('sync', 'synchronous mode: no acknowledged row is lost, whatever is cut', { minutes: [30, 60], shared: true }),
  suite('verify', 'cfha verify: holds on healthy regions, finds what is planted, undoes what is interrupted', {
    minutes: [20, 120],
    shared: true,
  }),
  suite('access', 'access rules, roles and databases of a region file on a real server', { minutes: [15, 15] }),
  suite('regionfile', 'the region file on a running region: access, databases, roles, TLS', {
    minutes: [30, 60],
    shared: true,
  }),
  suite('daytwo', 'status, checks, alerts, history, events and reports in provoked states; balancers and clients', {
    minutes: [30, 180],
    shared: true,
  }),
  suite('ansible', 'the Ansible role cfha, and the role ha_cluster beside it', { minutes: [0, 30], shared: true }),
  suite('reports', 'what broke other tools: every report played, what happened before and what happens now', {
    minutes: [30, 150],
    shared: true,
    timed: true,
  }),
  suite('three', 'three nodes: the loss of any of them, and of a second one when the first is back', {
    minutes: [0, 90],
    nodes: true,
  }),
  suite('sites', 'the pair of sites without a cluster manager: cuts, lost power, failback; never two open gates', {
    minutes: [20, 90],
    nodes: true,
  }),
];
