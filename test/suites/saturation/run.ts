// Saturates the primary of a bootstrapped region.
import {
  data,
  giveOwnDisks,
  shell,
  stallDisk,
  takeAllConnections,
  takeAllProcessors,
  watchMonitor,
} from '../../harness/endings/loads.ts';
import { primaryOf } from '../../harness/region/seen.ts';
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { untilMoreRows } from '../../harness/region/survived.ts';
import { onTestbed, type RegionCase } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { clientText, withClient } from '../../harness/testbed/client-process.ts';
import { expect, staysWhile } from '../../harness/waiting.ts';

type Load = Readonly<{
  name: string;
  put: (stage: Stage, node: string, seconds: number) => Promise<void>;
  seconds: number;
  prepare?: (stage: Stage) => Promise<void>;
}>;

const loadsOf = (seconds: number): readonly Load[] => [
  { name: `all connections are taken for ${seconds} s`, put: takeAllConnections, seconds },
  { name: `16 processes keep both processors busy for ${seconds} s`, put: takeAllProcessors, seconds },
  { name: 'the disk accepts no writes for 20 s', put: stallDisk, seconds: 20, prepare: giveOwnDisks },
];

async function postmaster(stage: Stage, node: string): Promise<string> {
  const script = `pid=$(head -n1 ${data}/postmaster.pid); echo "$pid since tick $(cut -d' ' -f22 /proc/$pid/stat)"`;
  return (await shell(stage, node, script)).trim();
}

/** Returns the failed operations of the PostgreSQL resource in Pacemaker's logs. */
async function readFailures(stage: Stage): Promise<string> {
  const logs = `grep -hiE "(Result of|error: |warning: ).*postgresql.*(monitor|demote|promote|stop).*(error|timed|failed)" /var/log/pacemaker/pacemaker.log || [ $? = 1 ]`;
  const texts = await Promise.all(stage.nodes.map((node) => shell(stage, node, logs)));
  return texts.join('');
}

async function playLoad(stage: Stage, load: Load): Promise<void> {
  const primary = primaryOf(await untilHealthy(stage, 120)) ?? '';
  const before = await postmaster(stage, primary);
  const failuresBefore = await readFailures(stage);
  const asBefore = async (): Promise<boolean | undefined> => {
    const seen = await stage.look();
    return seen && primaryOf(seen) === primary && seen.failures.length === 0 && !seen.text.includes('fail-count');
  };
  const report = await withClient(stage.client(load.seconds + 60), async () => {
    await untilMoreRows(stage, primary, 20);
    const { checks, median, slowest } = await staysWhile(`${primary} is the primary, without failures`, asBefore, () =>
      watchMonitor(stage, primary, load.put(stage, primary, load.seconds)),
    );
    stage.say(`monitor: ${checks} times, median ${median.toFixed(2)} s, slowest ${slowest.toFixed(2)} s`);
  });
  stage.say(`client: ${clientText(report)}`);
  await untilHealthy(stage, 120);
  const after = await postmaster(stage, primary);
  expect(after === before, `the postmaster was ${before} and is ${after}`);
  expect(
    (await readFailures(stage)) === failuresBefore,
    `Pacemaker has recorded failures:\n${await readFailures(stage)}`,
  );
  expect(report.missing === 0, `${report.missing} acknowledged rows are missing`);
}

const caseOf = (load: Load): RegionCase => ({
  name: load.name,
  level: 'full',
  play: async (stage) => {
    await load.prepare?.(stage);
    await playLoad(stage, load);
  },
});

await runSuite({
  cases: loadsOf(120).map(caseOf),
  play: onTestbed({ name: 'saturation', from: 'bootstrapped', ends: 'as it began' }),
});
