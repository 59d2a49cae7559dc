// Nodes join, leave and get other addresses while a client writes.
import { selectMembers } from '../../../harness/bootstrap/members.ts';
import { runUntil } from '../../../harness/region/kinds/jobs.ts';
import { prepareQuorumHost, withQuorumDevice } from '../../../harness/region/kinds/quorum-device.ts';
import { expectBootstrap, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { shell } from '../../../harness/region/words.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { offerPackages } from '../../../harness/testbed/disks/packages.ts';
import { addressOf, prefixLength } from '../../../harness/testbed/layout.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import { expectChange, expectForgotten, expectRefusal, expectRetired, expectVotes } from './members.ts';
import { must } from '../../../harness/testbed/processes.ts';

const removing = (...nodes: readonly string[]): string[] => nodes.flatMap((node) => ['--remove', node]);

async function refuseMistakes(all: Stage): Promise<void> {
  await expectRefusal(selectMembers(all, ['db1', 'db3']), 'NODES_DIFFER');
  await expectRefusal(selectMembers(all, ['db3', 'db4']), 'VIP_USED');
  await expectRefusal(selectMembers(all, ['db3', 'db4']), 'NODE_CHANGE_BLOCKED', ...removing('db5'));
  await all.must('db3', ['runuser', '-u', 'postgres', '--', `${all.paths.programs}/initdb`, '-N', all.paths.data]);
  await expectRefusal(selectMembers(all, ['db3', 'db1', 'db2']), 'HOST_FOREIGN_DATA');
  await all.must('db3', ['rm', '-r', all.paths.data]);
}

async function growToFive(all: Stage): Promise<void> {
  const stage = selectMembers(all, ['db5', 'db1', 'db2', 'db3', 'db4']);
  const work = async (): Promise<void> => {
    const isMiddle = (output: string): boolean => /node-list"[^\n]*"begun"/.test(output);
    expect(
      (await runUntil(stage, ['bootstrap', stage.region.path, '--json'], isMiddle)).code === null,
      'bootstrap was not killed',
    );
    await expectBootstrap(stage, 0);
  };
  await expectChange(stage, { undisturbed: ['db1', 'db2'], switchovers: 0, work });
  await expectVotes(stage);
}

async function shrinkToTwo(all: Stage): Promise<void> {
  const [stage, removed] = [selectMembers(all, ['db3', 'db4']), ['db1', 'db2', 'db5']];
  await expectChange(stage, {
    undisturbed: stage.nodes,
    switchovers: 1,
    work: () => expectBootstrap(stage, 0, ...removing(...removed)),
  });
  await expectVotes(stage);
  for (const node of removed) {
    await expectForgotten(stage, node);
    await expectRetired(stage, node);
  }
  await expectBootstrap(stage, 0, '--check');
  await expectRefusal(selectMembers(all, ['db1', 'db2']), 'was removed from its region');
}

const findNewAddress = (node: string): string => addressOf(node).replace(/1(\d)$/, '6$1');

function changeAddress(stage: Stage, node: string, change: string): Promise<string> {
  return shell(
    stage,
    node,
    `ip addr ${change}/${prefixLength} dev "$(ip -o addr show to ${addressOf(node)} | cut -d ' ' -f 2)"`,
  );
}

async function readdress(all: Stage): Promise<void> {
  const stage = selectMembers(all, ['db1', 'db2'], findNewAddress);
  for (const node of stage.nodes) {
    // A node cannot write to its /proc/sys.
    await must('ip', [
      'netns',
      'exec',
      all.testbed.layout.netns(node),
      'sysctl',
      'net.ipv4.conf.all.promote_secondaries=1',
    ]);
    await changeAddress(stage, node, `add ${findNewAddress(node)}`);
    const key = await stage.must(node, ['cat', '/etc/ssh/ssh_host_ed25519_key.pub']);
    await stage.must('admin', ['tee', '-a', '/root/.ssh/known_hosts'], { input: `${findNewAddress(node)} ${key}` });
  }
  const work = async (): Promise<void> => {
    expect((await expectBootstrap(stage, 1)).includes('FORMER_ADDRESS_USED'), 'the former addresses are not reported');
    for (const node of stage.nodes) await changeAddress(stage, node, `del ${addressOf(node)}`);
    await expectBootstrap(stage, 0);
  };
  await expectChange(stage, { undisturbed: [], switchovers: 1, work });
  await expectVotes(stage);
}

async function replaceDeadNode(all: Stage): Promise<void> {
  const stage = selectMembers(all, ['db1', 'db3']);
  await all.testbed.net('cut', 'db2');
  await waitUntil(
    'db2 is fenced',
    async () => (await all.must('db1', ['crm_mon', '-1'])).includes('OFFLINE: [ db2 ]'),
    300,
  );
  await expectChange(stage, {
    undisturbed: ['db1'],
    switchovers: 0,
    work: () => expectBootstrap(stage, 0, ...removing('db2')),
  });
  await expectForgotten(stage, 'db2');
  const work = async (): Promise<void> => {
    await all.testbed.net('heal', 'db2');
    await all.testbed.power('on', 'db2');
    await expectBootstrap(stage, 0, ...removing('db2'));
  };
  await expectChange(stage, { undisturbed: stage.nodes, switchovers: 0, work });
  await expectRetired(stage, 'db2');
  await expectVotes(stage);
}

async function changeWithQuorumDevice(bare: Stage): Promise<void> {
  const names = ['corosync-qdevice', 'corosync-qnetd'];
  for (const node of bare.nodes) await offerPackages(bare.testbed.layout, node, { suite: 'bookworm', names });
  await prepareQuorumHost(bare, 'db5');
  const text = bare.region.text.replace('postgres:\n', 'packages: install\n$&  version: 15\n');
  const { pair: all } = withQuorumDevice({ pair: withRegionFile(bare, 'all.yaml', text), third: 'db5' });
  await expectBootstrap(selectMembers(all, ['db1', 'db2']), 0);
  const stage = selectMembers(all, ['db1', 'db3']);
  await expectChange(stage, {
    undisturbed: ['db1'],
    switchovers: 0,
    work: () => expectBootstrap(stage, 0, ...removing('db2')),
  });
  await expectVotes(stage, 1);
}

const fromTwoNodes =
  (...parts: readonly ((all: Stage) => Promise<void>)[]) =>
  async (all: Stage): Promise<void> => {
    await expectBootstrap(selectMembers(all, ['db1', 'db2']), 0);
    for (const part of parts) await part(all);
  };

export const nodeCases: readonly RegionCase[] = [
  {
    name: 'nodes: from two to five, and back to two without the primary',
    play: fromTwoNodes(refuseMistakes, growToFive, shrinkToTwo),
  },
  { name: 'nodes: both get other addresses, with one switchover', play: fromTwoNodes(readdress) },
  { name: 'nodes: a new one takes the place of a dead one, which returns later', play: fromTwoNodes(replaceDeadNode) },
  {
    name: 'nodes: one joins and one leaves beside a quorum device',
    level: 'release' as const,
    play: changeWithQuorumDevice,
  },
].map((one) => ({ level: 'full', ...one, from: 'bare', nodes: 5, parameters: { replication_slot_name: 'cfha' } }));
