// The page is never green without a current status, and recovers by itself.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { stop } from '../../../harness/postgres/instance.ts';
import { waitUntil } from '../../../harness/waiting.ts';
import {
  hasGreen,
  openPage,
  saveScreenshot,
  untilOutOfDate,
  untilShown,
  untilVerdict,
} from '../../../harness/health/browser.ts';
import { pageCase, startEndpoint } from './desk.ts';
import { recordOf } from './records.ts';

const readTitle = `document.dispatchEvent(new Event('visibilitychange')); document.title`;

async function untilGreen(page: Page): Promise<void> {
  await untilVerdict(page, 'healthy');
  await waitUntil('the page is green', () => hasGreen(page), 120);
}

export const staleness = [
  pageCase(
    'a dead recorder, a silent cluster and a dead server end the verdict "healthy"',
    async ({ page, record, served }) => {
      record(recordOf(), 21_000);
      await untilShown(page, '#verdict', /state unknown.*has written no status/);
      assert.equal(await hasGreen(page), false);
      await saveScreenshot(page, 'recorder-dead');
      record({ problem: 'the cluster does not run' });
      await untilShown(page, '#verdict', /state unknown.*the cluster does not run/);
      assert.equal(await hasGreen(page), false);
      await stop(served.instance, 'immediate');
      record(recordOf());
      await untilVerdict(page, 'not writable');
      await untilShown(page, '.node', /db1.*does not answer/);
    },
  ),
  pageCase(
    'it is out of date while the endpoint hangs or is gone, whatever the browser’s clock',
    async ({ page, served }) => {
      await page.evaluate('void (Date.now = () => 0)');
      await page.waitForEvent('requestfinished');
      await untilGreen(page);
      served.serve.kill('SIGSTOP');
      await untilOutOfDate(page, 'does not answer');
      await saveScreenshot(page, 'stale');
      served.serve.kill('SIGCONT');
      await untilGreen(page);

      // A device wakes: its time of day has moved on, its monotonic clock has not.
      const wake = `Date.now = () => 4e12; ${readTitle}`;
      assert.match(await page.evaluate<string>(wake), /^Out of date/);
      await untilGreen(page);

      const pass = `{ const later = performance.now() + 11_000; performance.now = () => later; } ${readTitle}`;
      assert.match(await page.evaluate<string>(pass), /^Out of date/);
      await untilGreen(page);

      served.serve.kill('SIGKILL');
      await untilOutOfDate(page, 'does not answer');
      served.serve = startEndpoint(served);
      await untilGreen(page);
    },
  ),
  pageCase(
    'it is out of date behind a proxy’s own page, and without JavaScript',
    async ({ page, browser }) => {
      await page.route(page.url(), (route) =>
        route.fulfill({ contentType: 'text/html', body: '<main>Sign in</main>' }),
      );
      await untilOutOfDate(page, 'not this page');
      const { page: plain } = await openPage(browser, { javaScriptEnabled: false });
      await plain.goto(page.url());
      assert.match(await plain.getByRole('alert').innerText(), /needs JavaScript/);
      assert.equal(await hasGreen(plain), false);
      await plain.close();
    },
    'full',
  ),
];
