// scripts/bench: ours and upstream's, measured in one run.
import { parseArgs } from 'node:util';
import { upstreamAgent } from '../../harness/agent/programs.ts';
import { missed, reportTable, type Figure, type Report } from '../../harness/figures.ts';
import { enclosed } from '../../harness/postgres/rig.ts';
import type { Kind } from '../../harness/region/region-file.ts';
import { begin, ensureExecutable, openStage, stageOn, untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import { openTestbed } from '../../harness/testbed/testbed.ts';
import { benchArchive } from './archive/archive.ts';
import { benchBootstrap } from './bootstrap.ts';
import { benchFailover, benchThreeNodes, needsThreeNodes, type Extent } from './failover/comparison.ts';
import { benchIdle } from './idle.ts';
import { benchMonitor } from './monitor.ts';
import { benchRejoin } from './rejoin.ts';
import { benchServe } from './serve.ts';

const usage = `scripts/bench NAME [--json] [--rounds 20] [--minutes N] [--name bench] [--running] [--keep] [--case TEXT]... [--sizes 1,5,20] [--diverged 1]

  all          floor, then monitor
  floor        failovers, cluster start and idle load with our agent, pgsql and an agent that returns at once (10 rounds of 6 minutes or more)
  bootstrap    from bare servers to a healthy region: seconds, goal by goal (as many rounds as --rounds, 1 if not given)
  monitor      the steady monitor: wall and CPU time on primary and standby, and processes started
  idle         CPU and memory of each service on an idle primary and standby (for as many minutes as --rounds, 3 if not given)
  serve        the endpoint at 1000 requests a second (for as many seconds as --rounds), and while its server hangs
  rejoin       a diverged former primary until it streams: rewound by our agent, cloned by hand (on this machine)
  archive      a backlog of half the smallest size beside cp (5 rounds), then backup and restore beside pgBackRest (on this machine;
               --case backlog or backup; --sizes 1,10 needs three times the largest as free space in /var/tmp)

  --json       one object: {"bench": …, "figures": [{"name", "unit", "ours", "upstream", "ratio", "n", "goal"?, "met"?}]}
  --rounds N   calls of each agent (default 20, not fewer for figures to be kept)
  --minutes N  floor starts no round that would end after this time
  --case TEXT  only the faults of floor whose names contain the text
  --name NAME  the testbed (default: bench)
  --running    measure the region that the testbed has now, and leave everything as it is
  --keep       leave the testbed there
  --diverged N megabytes that only the former primary has, for rejoin (default 1: only this has a goal)
  --sizes LIST gigabytes of data for rejoin (default 1,5,20; needs twice the largest as free space in /var/tmp)

Exit code: 0 all goals met, 1 a goal missed, 2 could not measure.`;

type Bench = (options: Options) => Promise<Report>;

const benches: Readonly<Record<string, Bench>> = {
  all: (options) => benchFloor('all', options),
  floor: (options) => benchFloor('floor', options),
  bootstrap: onOwnStage({}, (stage, { rounds }) => benchBootstrap(stage, Number(rounds || '1'))),
  monitor: onStage(benchMonitor),
  idle: (options) => onStage(benchIdle)({ ...options, rounds: options.rounds || '3' }),
  serve: onStage(benchServe),
  archive: ({ rounds, sizes, case: texts }) =>
    benchArchive({ rounds: Number(rounds || '5'), gigabytes: (sizes || '1,10').split(',').map(Number), texts, say }),
  rejoin: ({ sizes, diverged }) =>
    benchRejoin({ gigabytes: (sizes || '1,5,20').split(',').map(Number), megabytes: Number(diverged), say }),
};

/** Those that need no testbed run in a process namespace of their own. */
const here = new Set(['rejoin', 'archive']);

const say = (line: string): void => void process.stderr.write(`${line}\n`);

function read() {
  return parseArgs({
    allowPositionals: true,
    options: {
      json: { type: 'boolean', default: false },
      rounds: { type: 'string', default: '' },
      minutes: { type: 'string', default: '' },
      case: { type: 'string', multiple: true, default: [] },
      name: { type: 'string', default: 'bench' },
      running: { type: 'boolean', default: false },
      keep: { type: 'boolean', default: false },
      diverged: { type: 'string', default: '1' },
      sizes: { type: 'string', default: '' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
}

type Options = ReturnType<typeof read>['values'];

async function stageFor({ name, running }: Options): Promise<Stage> {
  if (running) {
    const stage = stageOn(openTestbed(name), say);
    await untilHealthy(stage, 60);
    return stage;
  }
  await ensureExecutable(say);
  const stage = await openStage(name, say);
  await begin(stage, 'bootstrapped');
  return stage;
}

function onStage(bench: (stage: Stage, rounds: number) => Promise<Report>): Bench {
  return async (options) => {
    try {
      return await bench(await stageFor(options), Number(options.rounds === '' ? '20' : options.rounds));
    } finally {
      if (!options.keep && !options.running) await openTestbed(options.name).down({ wipe: true });
    }
  };
}

/** On servers that the bench prepares itself. */
function onOwnStage(kind: Kind, bench: (stage: Stage, options: Options) => Promise<Report>): Bench {
  return async (options) => {
    try {
      await ensureExecutable(say);
      return await bench(await openStage(options.name, say, kind), options);
    } finally {
      if (!options.keep) await openTestbed(options.name).down({ wipe: true });
    }
  };
}

async function benchFloor(bench: 'all' | 'floor', options: Options): Promise<Report> {
  const three = await measureThreeNodes(options);
  return onOwnStage({ failover: 'normal' }, async (stage) => {
    const figures = [...(await benchFailover(stage, readExtent(options))), ...three];
    if (bench === 'floor') return { bench, figures };
    await begin(stage, 'bootstrapped');
    return { bench, figures: [...figures, ...(await benchMonitor(stage, 20)).figures] };
  })(options);
}

function readExtent({ rounds, minutes, case: texts }: Options): Extent {
  return { rounds: Number(rounds || '10'), minutes: Number(minutes || 'Infinity'), texts };
}

/** Uses a second testbed, which is down afterwards, so that it does not disturb the other measurements. */
async function measureThreeNodes(options: Options): Promise<readonly Figure[]> {
  if (!needsThreeNodes(readExtent(options))) return [];
  const name = `${options.name}3`;
  try {
    await ensureExecutable(say);
    return await benchThreeNodes(await openStage(name, say, { nodes: 3, failover: 'fast' }), readExtent(options));
  } finally {
    await openTestbed(name).down({ wipe: !options.keep });
  }
}

async function main(): Promise<number> {
  const { values, positionals } = read();
  const [name = ''] = positionals;
  const bench = benches[name];
  if (values.help || bench === undefined) {
    process.stdout.write(`${usage}\n`);
    return values.help ? 0 : 2;
  }
  if (!here.has(name)) return tell(await bench(values), values);
  let code = 0;
  await enclosed(
    () => installPackages({ postgresql: '/usr/lib/postgresql', 'resource-agents': upstreamAgent }),
    async () => void (code = tell(await bench(values), values)),
  );
  return code === 0 ? Number(process.exitCode ?? 0) : code;
}

function tell(report: Report, { json }: Options): number {
  process.stdout.write(`${json ? JSON.stringify(report) : reportTable(report)}\n`);
  return missed(report).length > 0 ? 1 : 0;
}

process.exitCode = await main().catch((error: unknown) => {
  say(`scripts/bench: ${error instanceof Error ? error.message : String(error)}`);
  return 2;
});
