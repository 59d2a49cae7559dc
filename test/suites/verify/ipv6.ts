// Every drill on a region whose addresses are all IPv6, and whose servers accept TLS alone.
import { removeIpv4 } from '../../harness/region/kinds/addresses.ts';
import { withTls } from '../../harness/region/kinds/tls.ts';
import { expectBootstrap, untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { expectPassed, verify } from '../../harness/region/verify.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { watchStartups } from '../../harness/testbed/client/clear-startups.ts';
import { expect } from '../../harness/waiting.ts';

const accessFile = '/var/lib/postgresql/15/main/pg_hba.conf';

async function bootstrapAndVerify(region: Stage): Promise<void> {
  await expectBootstrap(region, 0);
  await untilHealthy(region, 60);
  for (const node of region.nodes) {
    const lines = (await region.must(node, ['cat', accessFile])).split('\n').filter((line) => line.startsWith('host'));
    expect(
      lines.length > 0 && lines.every((line) => line.startsWith('hostssl ') || line.includes(' reject ')),
      `${node}: ${lines.join('\n')}`,
    );
  }
  const verified = await verify(region, '--yes');
  region.say(verified.said);
  expectPassed(verified);
}

export const encryptedIpv6: RegionCase = {
  name: 'every drill holds on a region with IPv6 and TLS alone, and no start-up packet is in clear text',
  level: 'full',
  from: 'bare',
  ends: 'otherwise',
  play: async (stage) => {
    const region = await removeIpv4(withTls(stage));
    const { clear, encrypted, lost } = await watchStartups(stage.testbed.layout, () => bootstrapAndVerify(region));
    stage.say(
      `start-up packets: ${String(encrypted.length)} encrypted, ${String(clear.length)} in clear text; ${String(lost)} lost`,
    );
    expect(
      encrypted.length > 0 && clear.length + lost === 0,
      `start-up packets in clear text from ${clear.join(', ')}`,
    );
  },
};
