// A primary under systemd-networkd, as on Ubuntu, and with its journal in memory, as on Enterprise Linux.
import assert from 'node:assert/strict';
import { findPrimary } from '../../harness/bootstrap/members.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { parseFindings } from '../../harness/region/verify.ts';
import { shell } from '../../harness/region/words.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { addressOf, switchAddress, vipAddress } from '../../harness/testbed/layout.ts';
import { waitUntil } from '../../harness/waiting.ts';

const networkFile = '10-netplan-eth0.network';

const formatChange = (verb: string): string =>
  `systemctl ${verb} systemd-networkd; /lib/systemd/systemd-networkd-wait-online --interface=eth0`;

// The testbed's address has no broadcast address, and networkd of Debian 12 fails to add one to an existing address.
const formatSetUp = (node: string): string => `mkdir -p /run/systemd/network
printf '%s\\n' [Match] Name=eth0 [Network] IPv6AcceptRA=no [Address] Address=${addressOf(node)}/24 Broadcast=no >/run/systemd/network/${networkFile}
${formatChange('start')}
rm -r /var/log/journal; systemctl restart systemd-journald`;

/** Returns the remedies of the two checks, as far as they fail. */
async function readRemedies(stage: Stage, node: string): Promise<readonly string[]> {
  const { stdout } = await stage.on(node, ['cfha', 'verify', '--static', '--json']);
  return parseFindings(stdout)
    .filter(({ code }) => code === 'NETWORKD_REMOVES_VIP' || code === 'JOURNAL_VOLATILE')
    .map(({ todo }) => todo);
}

async function play(stage: Stage): Promise<void> {
  const node = await findPrimary(stage);
  const readNetwork = (): Promise<string> => shell(stage, node, 'ip -4 -brief address show eth0; ip -4 route');
  assert.deepEqual(await readRemedies(stage, node), []);
  await shell(stage, node, formatSetUp(node));
  const [ofNetwork = '', ofJournal = 'false'] = await readRemedies(stage, node);
  const [, section = '', setting = '', file = ''] =
    /lines (\S+) and (\S+) into (\S+),/.exec(ofNetwork) ?? assert.fail(ofNetwork);
  await shell(stage, node, `printf '%s\\n' '${section}' ${setting} | install -D -m 644 /dev/stdin ${file}`);
  await shell(stage, node, `${ofJournal}\nip route add 10.9.0.0/24 via ${switchAddress} proto static`);
  await waitUntil('Pacemaker restores the address', async () => (await readNetwork()).includes(vipAddress), 120);
  const before = await readNetwork();
  for (const script of [
    formatChange('restart'),
    `systemctl stop systemd-networkd; ${formatChange('start')}`,
    formatChange('reload'),
  ]) {
    await shell(stage, node, script);
    assert.equal(await readNetwork(), before, script);
  }
  assert.deepEqual(await readRemedies(stage, node), []);
}

export const hostServices: RegionCase = {
  name: 'systemd-networkd and a journal in memory are found, and the remedies work',
  level: 'full',
  ends: 'otherwise',
  play,
};
