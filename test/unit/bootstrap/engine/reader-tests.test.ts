import { expect, it } from '@jest/globals';
import { withReaderTests } from '../../../../bootstrap/engine/goal-loop.ts';
import { buildFirewallConfiguredGoal } from '../../../../bootstrap/network/goals.ts';
import { aContext, aSpec, PretendHosts } from '../pretend-hosts.ts';

it('lets every node test its new files before the first node gets one', () => {
  const context = aContext(aSpec({ firewall: { program: 'nftables' } }));
  const commands = withReaderTests(buildFirewallConfiguredGoal(context).commands(new PretendHosts(context).facts));
  expect(commands.slice(0, 3).map(({ on, summary }) => `${on}: ${summary}`)).toEqual([
    'db1: test the new files with nft and systemd',
    'db2: test the new files with nft and systemd',
    'db1: write /etc/cfha/firewall, the firewall’s rules',
  ]);
});
