// The quorum device moves to another host, and that host is installed again, while a client writes.
import { offered } from '../../../harness/region/kinds/bare-servers.ts';
import {
  prepareQuorumHost,
  splitOffThirdMachine,
  withQuorumDevice,
} from '../../../harness/region/kinds/quorum-device.ts';
import { expectBootstrap, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { shell } from '../../../harness/region/words.ts';
import { whileUndisturbed } from '../../../harness/region/writing.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { expect } from '../../../harness/waiting.ts';
import { untilVotes } from './quorum.ts';

/** Removes the CA of qnetd, and the tokens of pcs. */
const uninstall = `DEBIAN_FRONTEND=noninteractive dpkg --purge corosync-qnetd &&
rm -rf /etc/corosync/qnetd /var/lib/pcsd/pcs_users.conf && systemctl restart pcsd`;

async function expectVotes(stage: Stage, host: string): Promise<void> {
  for (const node of stage.nodes) {
    const text = await shell(stage, node, 'corosync-quorumtool -s; corosync-qdevice-tool -s');
    expect(
      /Total votes: +3\n/.test(text) && text.includes(`${host}:5403`),
      `${node} lacks the vote of ${host}:\n${text}`,
    );
  }
}

async function play(bare: Stage): Promise<void> {
  for (const node of bare.nodes) await offered(bare, node, ['corosync-qdevice', 'corosync-qnetd']);
  await Promise.all(['db3', 'db4'].map((host) => prepareQuorumHost(bare, host)));
  const text = bare.region.text.replace(/ {2}- \{ name: db4.*\n/, '').replace(/, db4: [^ ]*/, '');
  const machines = splitOffThirdMachine(withRegionFile(bare, 'three.yaml', text));
  await expectBootstrap(withQuorumDevice(machines).pair, 0);
  const { pair } = withQuorumDevice({ ...machines, third: 'db4' });
  await whileUndisturbed(pair, 'the quorum host changes, and is installed again', async () => {
    await expectBootstrap(pair, 0);
    await expectVotes(pair, 'db4');
    await shell(pair, 'db4', uninstall);
    await prepareQuorumHost(pair, 'db4');
    await untilVotes(pair, 2);
    const { code, stdout, stderr } = await pair.bootstrap('--check');
    expect(code !== 0 && stdout.includes('gives no vote'), `--check misses the silent device:\n${stdout}${stderr}`);
    await expectBootstrap(pair, 0);
    await expectVotes(pair, 'db4');
  });
}

export const changedQuorumHost: RegionCase = {
  name: 'another quorum host votes, also after it was installed again',
  from: 'bare',
  level: 'full',
  nodes: 4,
  play,
};
