// A switchover dies after each of its steps, alone or with its host, and then the primary crashes.
import { join } from 'node:path';
import { stateFile } from '../../../../sites/paths.ts';
import { readState } from '../../../../sites/site/saved-state.ts';
import { nodeFiles } from '../../../harness/testbed/layout.ts';
import { between, seeded } from '../../../harness/random.ts';
import { data, sites, statusOf, untilStandby, type Pair, type SiteNode } from '../../../harness/sites/pair.ts';
import { backToFirst, operate } from '../../../harness/sites/tell.ts';
import { readOptions } from '../../../harness/suite/options.ts';
import { sleep } from '../../../harness/testbed/processes.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import type { Case } from '../cases.ts';
import { log } from './words.ts';

/** Each script ends when the switchover has reached that step. */
const steps: readonly (readonly [node: SiteNode, script: string])[] = [
  ['db1', 'pgrep -f "[h]and-over"'],
  ['db1', `grep 'a switchover to the other site' ${log}`],
  ['db1', `test ! -e ${data}/postmaster.pid`],
  ['db2', `grep 'All WAL has arrived' ${log}`],
  ['db2', `grep 'db2 is the primary' ${log}`],
];

async function findServing(pair: Pair): Promise<SiteNode | undefined> {
  for (const node of sites) if ((await statusOf(pair, node))?.writable === 'here') return node;
  return undefined;
}

const untilAnyServes = (pair: Pair) => waitUntil('a site serves', () => findServing(pair), 150);

/** The first site can serve alone until the second has got its epoch. */
async function loseHost(pair: Pair): Promise<void> {
  await pair.testbed.power('off', 'db2');
  await pair.sh('db1', 'while pgrep -f "[h]and-over"; do sleep 0.1; done');
  const readRequestedEpoch = (node: SiteNode) =>
    readState(join(nodeFiles(pair.testbed.layout, node).root, stateFile)).requested;
  if (readRequestedEpoch('db2') > readRequestedEpoch('db1')) pair.say('   db2 has asked for its epoch, so it returns');
  else await untilAnyServes(pair);
  await pair.testbed.power('on', 'db2');
}

async function playRound(pair: Pair, [node, script]: (typeof steps)[number], kill: () => Promise<unknown>) {
  // A second crash within two minutes is left to a takeover, which may lose the last commits of a pair.
  const forgetCrashes = 'rm -f /run/cfha-global/repair.json; systemctl restart cfha-global-watch';
  await Promise.all(sites.map((site) => pair.sh(site, `: >${log}; ${forgetCrashes}`)));
  await untilStandby(pair, 'db2');
  const reached = pair.sh(node, `until ${script}; do sleep 0.01; done`, { timeoutMs: 90_000 });
  await pair.sh('db2', 'systemd-run --quiet --collect --unit=doomed cfha switchover --to db2 --yes');
  await reached;
  await kill();
  const first = await untilAnyServes(pair);
  await pair.sh(first, `kill -KILL $(head -n1 ${data}/postmaster.pid)`);
  await sleep(3000);
  const serving = await untilAnyServes(pair);
  pair.say(`   ${first} serves, and after its crash ${serving}`);
  const other = serving === 'db1' ? 'db2' : 'db1';
  await operate(pair, other, `rejoin ${other} --accept-loss --yes`);
  await untilStandby(pair, other);
  if (serving === 'db2') await backToFirst(pair);
}

export const dyingSwitchover: Case = {
  name: 'a switchover dies at each step, and clients write again after the primary has crashed',
  level: 'full',
  lossless: true,
  manualSteps: '',
  play: async (pair) => {
    const random = seeded(readOptions(process.argv.slice(2)).seed);
    const killCommand = () => pair.on('db2', ['systemctl', 'kill', '--signal=KILL', 'doomed']);
    for (const step of steps)
      for (const kill of [killCommand, () => loseHost(pair)]) {
        pair.say(`   ${kill === killCommand ? 'the command' : 'its host'} dies at: ${step.join(': ')}`);
        await playRound(pair, step, () => sleep(between(random, 0, 50)).then<unknown>(kill));
      }
    expect((await findServing(pair)) === 'db1', 'the first site does not serve at the end');
  },
};
