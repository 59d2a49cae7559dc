// The HTML report of `cfha verify`, as a browser lays it out.
import assert from 'node:assert/strict';
import type { DrillResult } from '../../../../verify/drills/result.ts';
import { createRegionPage, formatHtmlReport } from '../../../../verify/report/html.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { crash, played, refused, someFindings } from '../../../unit/verify/report/pretend-drills.ts';
import { desktop, expectTidy, openPage, phone, saveScreenshot } from '../../../harness/health/browser.ts';
import type { World } from './desk.ts';

const { beganMs } = played;
const crowded = played.phases.map((phase, n) => ({ ...phase, atMs: beganMs + 2010 + 10 * n, tookMs: 10 }));
const calm = { ...played, brokenMs: undefined, phases: [], primaryAfter: 'db1' };
const drills: readonly DrillResult[] = [
  crash,
  { ...crash, name: 'stop', says: 'all phases at one moment', played: { ...played, phases: crowded } },
  { ...crash, name: 'replication', says: 'no step causes a failure', played: calm },
  refused,
];

export const report: Case<World> = {
  name: 'report: it has true labels that do not overlap, a legend, and what was not tested',
  level: 'full',
  play: async ({ browser }) => {
    const { page, complaints } = await openPage(await browser);
    const findings = someFindings({ drills });
    await page.setContent(formatHtmlReport(findings, createRegionPage(findings, 'dc1')));
    assert.match(await page.locator('.verdict').innerText(), /^passed.*Fencing was not tested\./s);
    assert.match(await page.locator('#untested').innerText(), /^fence\t.*not requested$[^]*^panic\t.*no kernel/m);
    assert.doesNotMatch(await page.locator('body').innerText(), /not in time/);
    assert.equal(await page.getByRole('list', { name: 'Legend' }).count(), 3);
    for (const size of [phone, desktop]) {
      await page.setViewportSize(size);
      await expectTidy(page, '.timeline text');
      await saveScreenshot(page, `report-${size.width}`);
    }
    await page.close();
    return complaints;
  },
};
