// Two nodes, and a third machine as their quorum device.
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { addressOf } from '../../testbed/layout.ts';
import { withRegionFile, type Stage } from '../stage.ts';

export const hacluster = randomBytes(18).toString('base64url');

type Split = Readonly<{ pair: Stage; third: string }>;

/** The stage with the first two machines as its nodes; the third one is outside of the region. */
export function splitOffThirdMachine(stage: Stage): Split {
  const [first, second, third = ''] = stage.nodes;
  const text = stage.region.text
    .replace(new RegExp(` {2}- \\{ name: ${third}.*\n`), '')
    .replace(new RegExp(`, ${third}: [^ ]*`), '')
    .replace('postgres:\n', 'packages: install\n$&  version: 15\n');
  return { pair: withRegionFile({ ...stage, nodes: [first, second] }, 'pair.yaml', text), third };
}

export function withQuorumDevice({ pair, third }: Split): Split {
  writeFileSync(join(pair.region.folder, 'hacluster.password'), `${hacluster}\n`, { mode: 0o600 });
  const key = `quorum: { host: ${third}, address: ${addressOf(third)}, password: { file: hacluster.password } }\n`;
  return { pair: withRegionFile(pair, 'quorum.yaml', pair.region.text + key), third };
}

const install = `export DEBIAN_FRONTEND=noninteractive
apt-get -q update; apt-get -q -y --no-install-recommends install corosync-qnetd`;

/** What QUORUM_CLOSED says is to be done there; the package of Debian has set the device up. */
const prepare = 'pcs qdevice enable net; pcs qdevice start net';

/** The package corosync-qnetd must have been offered to the host. */
export async function prepareQuorumHost(stage: Stage, host: string): Promise<void> {
  await stage.must(host, ['sh', '-euc', `${install}\n${prepare}`], { timeoutMs: 300_000 });
  await stage.must(host, ['chpasswd'], { input: `hacluster:${hacluster}\n` });
}
