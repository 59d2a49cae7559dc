// Two servers and a third machine whose vote decides: a quorum device, its host prepared as the message says.
import { exposed, placesWith, secretsOf, watchCommandLines } from '../../../harness/bootstrap/secrets.ts';
import { offered } from '../../../harness/region/kinds/bare-servers.ts';
import {
  hacluster,
  prepareQuorumHost,
  splitOffThirdMachine,
  withQuorumDevice,
} from '../../../harness/region/kinds/quorum-device.ts';
import { primaryOf } from '../../../harness/region/seen.ts';
import { begin, untilHealthy, type Stage } from '../../../harness/region/stage.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import { replaceNode } from './replacement.ts';

/** How many votes the cluster has, and which are given, as Corosync says. */
async function votes({ nodes: [first], must }: Stage): Promise<string> {
  return (await must(first, ['corosync-quorumtool', '-s']).catch(String)).replaceAll(/ +/g, ' ');
}

export const untilVotes = (stage: Stage, given: number) =>
  waitUntil(
    `${given} votes of 3`,
    async () => {
      const text = await votes(stage);
      return (
        text.includes('Expected votes: 3') && text.includes(`Total votes: ${given}\n`) && text.includes('Quorate: Yes')
      );
    },
    60,
  );

async function secretsKept(pair: Stage, third: string, secrets: readonly string[]): Promise<void> {
  for (const node of [...pair.nodes, third]) {
    const places = await placesWith(pair, node, secrets);
    pair.say(`${node}: passwords are in ${places.join(', ') || 'no file'}`);
    const wrong = await exposed(pair, node, places);
    expect(wrong.length === 0, `${node}: passwords are in ${wrong.join(', ')}`);
  }
  const log = await pair.must('admin', ['cat', '/var/log/cfha/bootstrap.log']);
  expect(!secrets.some((secret) => log.includes(secret)), 'the log of cfha holds a password');
}

/** The quorum device's host is lost, and the region continues; then a node is lost as well, after the host is back. */
async function lives(pair: Stage, third: string): Promise<void> {
  const { testbed } = pair;
  await testbed.power('off', third);
  await untilVotes(pair, 2);
  expect(primaryOf(await untilHealthy(pair, 30)) === pair.nodes[0], 'the loss of the quorum device moves the primary');
  await testbed.power('on', third);
  await untilVotes(pair, 3);
  await testbed.power('off', pair.nodes[1]);
  await untilVotes(pair, 2);
  // Pacemaker reports both nodes online until the quorum device has voted, seconds after Corosync counts the loss.
  await waitUntil(
    'the primary continues alone',
    async () => {
      const seen = await pair.look();
      return seen?.online.join() === pair.nodes[0] && seen.promoted.join() === pair.nodes[0];
    },
    60,
  );
  // fencing gives the power back
  await untilHealthy(pair, 240);
  await untilVotes(pair, 3);
}

async function play(stage: Stage): Promise<void> {
  await begin(stage, 'bare');
  const { pair, third } = withQuorumDevice(splitOffThirdMachine(stage));
  for (const node of stage.nodes) await offered(stage, node, ['corosync-qdevice', 'corosync-qnetd']);
  const closed = await pair.bootstrap();
  expect(
    closed.code === 2 && closed.stderr.includes('QUORUM_CLOSED'),
    `not refused:\n${closed.stdout}${closed.stderr}`,
  );
  await prepareQuorumHost(stage, third);

  const secrets = [...secretsOf(pair), hacluster];
  const watch = watchCommandLines(secrets);
  const made = await pair.bootstrap().finally(() => watch.stop());
  expect(made.code === 0, `exit code ${String(made.code)}\n${made.stdout}${made.stderr}`);
  expect(watch.samples() > 100 && watch.stop().length === 0, 'command lines held a password');
  await untilHealthy(pair, 30);
  await untilVotes(pair, 3);
  pair.say(await votes(pair));
  await secretsKept(pair, third, secrets);
  const again = await pair.bootstrap();
  expect(again.stdout.includes('nothing was executed'), `second run:\n${again.stdout}${again.stderr}`);
  await lives(pair, third);
  const [, second] = pair.nodes;
  await replaceNode(pair, second, () => offered(stage, second, ['corosync-qdevice']));
  await untilVotes({ ...pair, nodes: [second, pair.nodes[0]] }, 3);
}

export const quorumDevice: RegionCase = {
  name: 'a quorum device: refused until its host is prepared as the message says, then its vote counts, also for a replaced node, and no password is seen',
  from: 'bare',
  level: 'full',
  ends: 'otherwise',
  play,
};
