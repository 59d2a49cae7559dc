// The region file on a running region: settings, what an administrator adds by hand, applications, and TLS.
import { tlsCases } from '../../harness/region/kinds/tls.ts';
import { expectBootstrap, untilHealthy, withRegionFile, type Stage } from '../../harness/region/stage.ts';
import { onTestbed, type RegionCase } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { expect } from '../../harness/waiting.ts';
import { accessCases } from './access.ts';
import { settingsCases } from './settings.ts';
import { keysCase } from './keys.ts';

/** The fence device has 10.77.0.1. */
async function changeVirtualIp(stage: Stage): Promise<void> {
  const withAddress = (address: string) =>
    withRegionFile(stage, 'vip.yaml', stage.region.text.replace('10.77.0.100', address));
  const refused = await expectBootstrap(withAddress('10.77.0.1'), 2, '--restart');
  expect(refused.includes('another host already answers at 10.77.0.1'), 'the used address is not named');
  await expectBootstrap(withAddress('10.77.0.101'), 0, '--restart');
  const [primary = ''] = (await untilHealthy(stage, 120)).promoted;
  const addresses = await stage.must(primary, ['ip', '-o', 'address']);
  expect(addresses.includes('10.77.0.101/') && !addresses.includes('10.77.0.100/'), addresses);
}

const virtualIpCase: RegionCase = {
  level: 'full',
  name: 'virtual IP: a used address is refused, and a free one is set',
  play: changeVirtualIp,
};

await runSuite({
  cases: [...accessCases, ...settingsCases, ...tlsCases, keysCase, virtualIpCase],
  play: onTestbed({ from: 'bootstrapped', ends: 'otherwise' }),
});
