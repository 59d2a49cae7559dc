// The pages of both nodes stay open, in Chromium on the administrator's host, while the primary loses its power.
import assert from 'node:assert/strict';
import { chmodSync } from 'node:fs';
import type { Browser } from 'playwright-core';
import { quoted } from '../../../lib/host/processes/shell.ts';
import { dropPackets, perform } from '../../harness/outages/fault.ts';
import { monitoredCase, type Monitored } from '../../harness/region/kinds/monitored.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { addressOf, switchAddress } from '../../harness/testbed/layout.ts';
import { commandOfAdmin } from '../../harness/testbed/node.ts';
import {
  browserPackages,
  chromiumPath,
  hasGreen,
  launchBrowser,
  openPage,
  phone,
  saveOutput,
  saveScreenshot,
  untilOutOfDate,
  untilShown,
  untilVerdict,
} from '../../harness/health/browser.ts';

function launchOnAdminHost(region: Monitored): Promise<Browser> {
  installPackages(browserPackages);
  const { file, args } = commandOfAdmin(region.testbed.layout, [chromiumPath]);
  const launcher = region.file('chromium', `#!/bin/sh\nexec ${[file, ...args].map(quoted).join(' ')} "$@"\n`);
  chmodSync(launcher, 0o700);
  return launchBrowser(launcher);
}

async function openHealthyPage(browser: Browser, node: string) {
  const opened = await openPage(browser);
  await opened.page.goto(`http://${addressOf(node)}:8008/ui`);
  await untilVerdict(opened.page, 'healthy');
  return opened;
}

async function watchFailover(region: Monitored, browser: Browser): Promise<void> {
  const { primary, standby, testbed, must } = region;
  const lost = await openHealthyPage(browser, primary);
  const { page, complaints } = await openHealthyPage(browser, standby);
  await saveScreenshot(page, 'healthy');

  // The fence device is out of reach until the page has shown the outage, however fast a failover would be.
  const fencePath = dropPackets('vcenter', `ip saddr ${switchAddress} tcp sport 443`);
  await perform(region, standby, fencePath.cause);
  await testbed.power('off', primary);
  await Promise.all([untilOutOfDate(lost.page), untilVerdict(page, 'no primary')]);
  await saveScreenshot(page, 'failover-during');
  await perform(region, standby, fencePath.repair);

  await untilShown(page, '.tree > .node', standby);
  await untilShown(
    page,
    '#history li',
    new RegExp(`failover: ${primary} → ${standby}.*fenced.*promoted.*virtual IP up`),
  );
  for (const one of [page, lost.page]) await untilVerdict(one, 'healthy');
  await saveScreenshot(page, 'failover-after');
  saveOutput(await must(standby, ['cfha', 'status']), 'failover-after');
  await page.setViewportSize(phone);
  await saveScreenshot(page, 'phone');

  await must(standby, ['systemctl', 'stop', 'cfha-status']);
  await untilVerdict(page, 'state unknown');
  assert.equal(await hasGreen(page), false);
  await must(standby, ['systemctl', 'start', 'cfha-status']);
  assert.deepEqual([...complaints, ...lost.complaints], []);
}

export const pageDuringFailover: RegionCase = {
  ...monitoredCase('page: open pages follow a real failover, and a stop of the recorder', async (region) => {
    const browser = await launchOnAdminHost(region);
    await watchFailover(region, browser).finally(() => browser.close());
  }),
  ends: 'otherwise',
};
