// The parts of the test run, as data. Among parts that compete for a lane, the earlier one starts first.
import { join } from 'node:path';
import { resultsFolder } from '../../harness/checkout.ts';
import { productFolders } from '../../../scripts/folders.ts';

const sourceFolders = [...productFolders, 'packaging', 'scripts', 'test'];

/** The testbeds that several suites use in turn, so that each kind of region is built once in a run. */
export const sharedTestbeds = ['test', 'test-sync'] as const;

type Traits = Readonly<{
  /** Where it boots nodes. Other suites use PostgreSQL servers on this machine. */
  testbed?: (typeof sharedTestbeds)[number] | 'own';
  /**
   * The part starts no server and has no deadlines, so it needs no root, and takes only processor time that other parts
   * leave.
   */
  computes?: true;
  /** `in turn`: the suite is one of the journeys, of which each default run plays one. */
  inDefaultRun?: 'always' | 'in turn';
  /** `--fast` runs the part, with these further arguments. */
  fastArgs?: readonly string[];
  /** No other part runs beside it: it emulates processors, or needs most of the disk. */
  alone?: true;
  /** The suite has limits of time, so `scripts/bench suites` plays all of it. */
  timed?: true;
}>;

export type Part = Traits &
  Readonly<{
    name: string;
    title: string;
    /**
     * `tool`: one test, decided by the exit code. `check`: its last line has its counts. `suite`: has cases, and the
     * options of harness/suite/options.ts.
     */
    kind: 'tool' | 'check' | 'suite';
    /** The arguments of `node`. */
    args: readonly string[];
  }>;

const programOf = (name: string): string => `test/suites/${name.replaceAll('-', '/')}/run.ts`;

function tool(name: string, title: string, args: readonly string[]): Part {
  return { name, title, kind: 'tool', args, computes: true, inDefaultRun: 'always' };
}

function check(name: string, title: string, args: readonly string[] = []): Part {
  return { name, title, kind: 'check', args: [programOf(name), ...args], inDefaultRun: 'always' };
}

const inFastRun = (part: Part, ...fastArgs: readonly string[]): Part => ({ ...part, fastArgs });

function suite(name: string, title: string, traits: Traits = {}): Part {
  return { name, title, kind: 'suite', args: [programOf(name)], ...traits };
}

export const parts: readonly Part[] = [
  inFastRun(
    tool('types', 'types (tsc)', [
      'node_modules/.bin/tsc',
      '--incremental',
      '--tsBuildInfoFile',
      join(resultsFolder, 'tsc'),
    ]),
  ),
  inFastRun(tool('lint', 'lint (eslint)', [programOf('lint')]), '--changed'),
  inFastRun(
    tool('format', 'formatting (prettier)', [
      'node_modules/.bin/prettier',
      '--check',
      '--cache',
      '--cache-strategy=content',
      `--cache-location=${join(resultsFolder, 'prettier')}`,
      '.',
    ]),
  ),
  tool('directions', 'folder directions (dependency-cruiser)', ['node_modules/.bin/depcruise', ...sourceFolders]),
  tool('dead', 'dead code (knip)', ['node_modules/.bin/knip']),
  inFastRun(tool('docs-current', 'generated pages are up to date', ['scripts/docs.ts', '--check'])),
  {
    name: 'contract-commands',
    title: 'the gate plays every change of data or roles, and every plan',
    kind: 'tool',
    args: ['test/tools/run/commands/run.ts'],
    computes: true,
  },
  {
    name: 'contract-support',
    title: 'each proof of the support page is one case',
    kind: 'tool',
    args: ['test/tools/run/proofs/run.ts'],
    computes: true,
  },
  { ...check('contract', 'the JSON has the keys of its snapshot'), computes: true },
  { ...check('shell', 'every shell program that runs on a node (shellcheck)'), computes: true },
  inFastRun({
    ...check('wording', 'the words of the field, in code, tests and pages', [...sourceFolders, 'docs', '*.md']),
    computes: true,
  }),
  check('build', 'the executable starts'),
  inFastRun(check('unit', 'unit tests (jest)'), '--cached'),
  suite('sync', 'synchronous mode: no acknowledged row is lost, whatever is cut', {
    testbed: 'own',
    inDefaultRun: 'always',
  }),
  suite(
    'update',
    'cfha update and upgrade-postgres on the testbed: node by node, and major versions, killed at every step',
    {
      testbed: 'own',
      inDefaultRun: 'in turn',
    },
  ),
  suite('region', 'a region survives', { testbed: 'test', inDefaultRun: 'in turn', timed: true }),
  suite('sites', 'the pair of sites without a cluster manager: cuts, lost power, failback; never two open gates', {
    testbed: 'own',
    inDefaultRun: 'in turn',
    timed: true,
  }),
  suite('failover-endings', 'every ending: two nodes again, and nothing lost', {
    testbed: 'test',
    inDefaultRun: 'in turn',
    timed: true,
  }),
  suite('migration', 'from pgsql to cfpgsql and back, while the database runs', {
    testbed: 'own',
    inDefaultRun: 'in turn',
    timed: true,
  }),
  suite('failover-three', 'three nodes: the loss of any of them, and of a second one when the first is back', {
    testbed: 'own',
    inDefaultRun: 'in turn',
  }),
  suite('outages', 'partial outages: the status is true, and its advice leads to a healthy region', {
    testbed: 'test-sync',
    inDefaultRun: 'in turn',
  }),
  suite('remedies', 'each condition of a region is broken, and the command of "To do:" heals it', {
    testbed: 'test-sync',
    inDefaultRun: 'in turn',
  }),
  suite('remedies-pair', 'the same for each condition of a pair of sites', { testbed: 'own' }),
  {
    ...suite('pair-outages', 'partial outages of pairs of sites, of which never both acknowledge commits', {
      testbed: 'own',
    }),
    args: [programOf('outages-pairs')],
  },
  suite(
    'endurance',
    'a busy region that is never rebuilt: the hundredth event ends like the first, and nothing piles up',
    {
      testbed: 'own',
    },
  ),
  suite(
    'bootstrap-defaults',
    'a new region is synchronous, encrypted, fenced and backed up; a running one stays as it is',
    {
      testbed: 'own',
    },
  ),
  suite('interruptions', 'commands that die at each step, slow recoveries and devices, and the limits of mode sync', {
    testbed: 'own',
  }),
  suite('fencing', 'fencing by IPMI, outlets and libvirt: the manual’s examples, and devices that are wrong or slow', {
    testbed: 'own',
  }),
  suite('failover-handover', 'a crashed primary hands over its unsent WAL: nothing is lost, and nothing is rewound', {
    testbed: 'own',
  }),
  suite('lifecycle', 'the life of a region: nodes come and go, readers, backups off site, a stop and an end', {
    testbed: 'test-sync',
    inDefaultRun: 'in turn',
    timed: true,
  }),
  suite('bootstrap-apply', 'two administrators with two folders; seeded journeys through the features together', {
    testbed: 'own',
  }),
  suite('bootstrap', 'cfha bootstrap: from bare servers, interrupted, repeated, refused', {
    testbed: 'test',
    inDefaultRun: 'in turn',
  }),
  suite('verify', 'cfha verify: holds on healthy regions, finds what is planted, undoes what is interrupted', {
    testbed: 'test',
    inDefaultRun: 'in turn',
    timed: true,
  }),
  suite('watcher', 'the watcher and the short timeouts: failures are answered early, and nothing else is', {
    testbed: 'test-sync',
    timed: true,
  }),
  suite('regionfile', 'the region file on a running region: access, databases, roles, TLS', {
    testbed: 'test',
    timed: true,
  }),
  suite('packages', 'the Debian package and the RPM, made, installed, upgraded and removed', { testbed: 'test' }),
  suite('matrix', 'Debian 11 to 13, the shapes of EL 8 to 10, four and five nodes: from bootstrap to migration', {
    testbed: 'own',
  }),
  suite('newest', 'Debian unstable with the newest PostgreSQL, uutils and sudo-rs', { testbed: 'own' }),
  suite('docs', 'the commands of getting started and of the recovery pages, as printed', { testbed: 'own' }),
  suite('agent-incidents', 'what broke other tools: each report is played against cfha', { timed: true }),
  suite('agent-incidents-regions', 'the same for the reports that need a region', {
    testbed: 'test',
    timed: true,
  }),
  suite('data', 'the commands that handle data, on a production database with PostgreSQL 13, 15 and 18', {
    inDefaultRun: 'always',
  }),
  suite('contract-stored', 'the files, records and backups of each release open with today’s code', {
    inDefaultRun: 'always',
  }),
  suite('backup-stores', 'one table of rules for the built-in backups, the repository, pgBackRest and Barman'),
  suite('backup', 'cfha backup with real servers: restores across failovers, damage, pgBackRest, Barman'),
  suite('wal', 'the WAL archive with real servers: faults, two primaries, pruning'),
  suite('feed', 'cfha feed with real servers: two regions, a global database, a failover'),
  suite(
    'rejoin',
    'the evidence about a former primary, against PostgreSQL’s own word on random histories; rejoins killed anywhere',
  ),
  suite('executable', 'the executable on real servers, killed at every step'),
  suite('source-cutover', 'a region is built while its old server works, and takes over, killed at every step', {
    testbed: 'own',
  }),
  suite(
    'source-applications',
    'Debian’s Redmine and Zabbix move in as the manual says, and see no error from planned work',
    {
      testbed: 'own',
    },
  ),
  suite('jobs', 'backups, maintenance, scans and poolers of a region file, on the testbed', { testbed: 'test' }),
  suite('status', 'status, checks, alerts, history, events and reports in provoked states; balancers and clients', {
    testbed: 'test',
    timed: true,
  }),
  suite(
    'failover-clients',
    'libpq, JDBC, node-postgres and Rails with default settings, through each kind of failover',
    {
      testbed: 'own',
      timed: true,
    },
  ),
  suite('testbed', 'the testbed behaves as servers do', { testbed: 'own' }),
  suite(
    'failover-promotion',
    'a change of the primary with real servers: long transactions, counters, the cache, the clients of drills',
  ),
  suite(
    'maintenance',
    'cfha maintain-tables and cfha scan with real servers: bloat, the governor, kills, changed bytes',
  ),
  suite('manageiq', 'cfha feed with tables and migrations in the shapes of ManageIQ'),
  suite('source', 'databases of other major versions become those of a region'),
  suite('access', 'access rules, roles and databases of a region file on a real server'),
  suite('inputs', 'files and options as people write them, against the programs that read them'),
  suite('stack', 'what cfha assumes about pcs, resource agents, fence agents and systemd, against these programs'),
  suite('differential', 'upstream’s agent and ours, side by side'),
  suite('conformance', 'the sentences of the OCF resource agent API'),
  suite('ocft', 'upstream’s own tests (ocft, ocf-tester, schemas) against our agent'),
  suite('status-page', 'the status page of cfha serve and the report of cfha verify, in Chromium'),
  suite('health', 'cfha serve with real servers and HAProxy: roles, freezes, lag, load'),
  suite(
    'hostile',
    'root trusts no input: every path that postgres can write, in every hostile shape, under every action',
  ),
  suite('versions', 'the suites on real servers with PostgreSQL 13 to 19'),
  suite('release', 'manual pages, completion, examples of fence agents; lintian, rpmlint, arm64, the signed archive'),
  suite('simulation', 'simulated regions: no acknowledged commit is lost, whatever comes when', {
    computes: true,
    inDefaultRun: 'always',
  }),
  suite('install', 'npm’s tarball, a git URL and the .deb each give a cfha that builds a region; the SBOM is whole', {
    testbed: 'own',
  }),
  suite('ansible', 'the Ansible role cfha, and the role ha_cluster beside it', { testbed: 'test' }),
  suite('saturation', 'a saturated server is not a dead one', { testbed: 'test' }),
  suite(
    'sites-cron',
    'a pair of sites with the reference’s cron job, and with an ssh user who may only run sudo cfha',
    {
      testbed: 'own',
    },
  ),
  suite('contract-plans', 'with --plan, a command names its work and writes nothing'),
  suite('stack-regions', 'Debian 13: hardened servers, awkward names, refused files, a changed fence device', {
    testbed: 'own',
  }),
  suite('feed-regions', 'cfha feed on the testbed: nine role changes, cuts, conflicts, the limit of WAL', {
    testbed: 'own',
  }),
  suite('newcomer', 'the README’s commands on bare Debian 12 and 13; first steps that fail', { testbed: 'own' }),
  suite('source-regions', 'cfha bootstrap on the testbed: 10 GB of PostgreSQL 13 become a region of 17, both ways', {
    testbed: 'own',
    alone: true,
  }),
  suite('machines', 'nodes with their own kernel, in qemu: panic, lost cache, hang, clock, reboot, SELinux, sbd', {
    testbed: 'own',
    alone: true,
  }),
  suite('nfs', 'the WAL archive on the kernel’s NFS server, in qemu: root_squash, full, stale, dead; SELinux, LVM', {
    testbed: 'own',
    alone: true,
  }),
];
