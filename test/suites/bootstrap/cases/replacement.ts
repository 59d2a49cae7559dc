// A node is lost for good, and a bare machine takes its place.
import { primaryOf } from '../../../harness/region/seen.ts';
import { untilHealthy, type Stage } from '../../../harness/region/stage.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';

async function expectRefusal(stage: Stage, options: readonly string[], text: string): Promise<void> {
  const { code, stdout, stderr } = await stage.bootstrap(...options);
  expect(code === 2 && stderr.includes(text), `expected ${text}:\n${stdout}${stderr}`);
}

/** Gives the node a bare disk, and replaces it. The fencing of the lost node starts the bare machine. */
export async function replaceNode(stage: Stage, node: string, prepare?: () => Promise<unknown>): Promise<void> {
  const other = stage.otherThan(node);
  await stage.testbed.loadDisk('bare', node);
  await waitUntil(
    `${other} is the primary, and ${node} is fenced`,
    async () => {
      const status = await stage.must(other, ['crm_mon', '-1']);
      return status.includes(`Promoted: [ ${other} ]`) && status.includes('OFFLINE:');
    },
    300,
  );
  await waitUntil(`${node} runs`, () => Promise.resolve(stage.testbed.isOn(node)), 120);
  await stage.testbed.power('on', node);
  await prepare?.();
  await expectRefusal(stage, [], `--replace ${node}`);
  const client = stage.client(900);
  const { code, stdout, stderr } = await stage.bootstrap('--replace', node);
  const { missing, longestGap } = await client.stop();
  expect(code === 0, `exit code ${String(code)}\n${stdout}${stderr}`);
  stage.say(`     ${node} is replaced; the longest gap of a client was ${longestGap.toFixed(1)} s`);
  expect(
    missing === 0 && primaryOf(await untilHealthy(stage, 60)) === other,
    'rows are lost, or the primary has moved',
  );
  for (const options of [['--replace', node], []]) {
    const again = await stage.bootstrap(...options);
    expect(again.stdout.includes('nothing was executed'), `second run:\n${again.stdout}${again.stderr}`);
  }
}

async function play(stage: Stage): Promise<void> {
  const [first, second] = stage.nodes;
  // Debian's packages start a cluster of their own.
  await replaceNode(stage, first, () => stage.must(first, ['systemctl', 'start', 'pacemaker']));
  await stage.testbed.power('off', second);
  await waitUntil('the new machine is promoted', async () => (await stage.look())?.promoted.join() === first, 300);
  await untilHealthy(stage, 300);
  await stage.must(second, ['rm', '/etc/corosync/corosync.conf']);
  await expectRefusal(stage, ['--replace', second], 'REPLACED_IS_MEMBER');
  for (const node of [second, first]) await stage.must(node, ['systemctl', 'stop', 'pacemaker', 'corosync']);
  await expectRefusal(stage, ['--replace', second], 'REPLACED_WITHOUT_PRIMARY');
}

export const replacedNode: RegionCase = {
  name: 'a bare machine replaces the lost primary, and takes over in the next failover',
  from: 'bootstrapped',
  level: 'full',
  ends: 'otherwise',
  play,
};
