// What the page shows, on wide and narrow screens.
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { aNodeView, primary, standby } from '../../../unit/operate/roles/pretend-view.ts';
import {
  desktop,
  expectTidy,
  hasGreen,
  phone,
  readTexts,
  saveScreenshot,
  untilShown,
  untilVerdict,
} from '../../../harness/health/browser.ts';
import { pageCase, type Desk } from './desk.ts';
import { jobResult, recordOf, synchronous } from './records.ts';

async function expectTidyAtAllWidths(page: Page, name: string): Promise<void> {
  for (const size of [phone, { width: 970, height: 700 }, desktop]) {
    await page.setViewportSize(size);
    await expectTidy(page, '.node, .clients, .link span, .tiles > *, #history li > *');
    await saveScreenshot(page, `${name}-${size.width}`);
  }
}

async function showsHealthyRegion({ page }: Desk): Promise<void> {
  await untilShown(page, '#answers', /Writableyes.*10\.77\.0\.100.*nothing acknowledged.*Failover worksyes/);
  await untilShown(page, '#verdict', 'To donothing');
  await untilShown(page, '#backups', /5 hours ago.*4 hours ago.*3 days ago/);
  await untilShown(
    page,
    '#history li',
    /failover: db1 → db2.*Lost: .*noticed.*fenced\+\d.*promoted\+\d.*virtual IP up.*in all/,
  );
  await expectTidyAtAllWidths(page, 'two-nodes');
  await page.locator('#history h3').first().selectText();
  const time = await page.locator('header time').innerText();
  await page.locator('header time', { hasNotText: time }).waitFor();
  assert.notEqual(await page.evaluate('String(getSelection())'), '', 'an update keeps the selection');
  await page.evaluate('getSelection().empty()');
}

async function showsFiveNodes({ page, record }: Desk): Promise<void> {
  const jobs = { 'cfha-backup': jobResult(30, 'the disk is full'), 'cfha-proof': jobResult(480) };
  const absent = aNodeView('db5', { online: false, role: undefined });
  const readersVip = { id: 'readers', address: '10.77.0.101', maxLagSeconds: 30, on: 'db3' };
  record(
    recordOf({ readersVip, nodes: [primary('db1'), synchronous('db2', jobs), standby('db3'), standby('db4'), absent] }),
  );
  await untilShown(page, '.node', /db5.*offline/);
  await untilShown(page, '.node', /db3.*read here at 10\.77\.0\.101/);
  await untilShown(page, '.tree ul', /^synchronousdb2.*asynchronousdb3.*asynchronousdb4.*no replicationdb5/);
  await untilShown(page, '#backups', /failed.*the disk is full.*20 days ago.*too old/);
  assert.equal(await page.locator('#backups .good').count(), 1);
  await page.emulateMedia({ colorScheme: 'dark' });
  assert.match(
    await page.evaluate<string>('getComputedStyle(document.body).backgroundColor'),
    /^rgb\(\d\d, \d\d, \d\d\)/,
  );
  await expectTidyAtAllWidths(page, 'five-nodes-dark');
  await page.emulateMedia({ colorScheme: 'light' });
}

async function showsFailover({ page, record }: Desk): Promise<void> {
  record(recordOf({ nodes: [standby('db1'), aNodeView('db2', { online: false, lost: true, role: undefined })] }));
  await untilVerdict(page, 'no primary');
  await untilShown(page, '#verdict', /Under way.*db2 .* is being fenced/);
  assert.deepEqual(await readTexts(page, '.link'), ['unknown', 'no replication', 'no replication']);
  await untilShown(page, '.node', /db1.*does not stream/);
  assert.equal(await hasGreen(page), false);
  await expectTidyAtAllWidths(page, 'no-primary');
}

async function showsNamesAsText({ page, record }: Desk): Promise<void> {
  const name = `</title><i class='x'>&amp;${'long'.repeat(20)}`;
  record(
    JSON.parse(JSON.stringify(recordOf()).replaceAll(/db\d|dc1|Pacemaker/g, `$&${name}`)) as ReturnType<
      typeof recordOf
    >,
  );
  await untilShown(page, 'h1', name);
  assert.deepEqual(await readTexts(page, '.node h3'), [`db1${name}`, `db2${name}`]);
  assert.ok((await page.title()).includes(name));
  assert.equal(await page.locator('i').count(), 0);
  await expectTidyAtAllWidths(page, 'odd-names');
}

export const content = pageCase(
  'it follows a region of two to five nodes, at each width, with all names as text',
  async (desk) => {
    const { headers } = await fetch(desk.page.url(), { method: 'HEAD' });
    assert.match(headers.get('content-security-policy') ?? '', /^default-src 'none'; (?!.*(unsafe|\*))/);
    assert.equal((await fetch(desk.page.url(), { method: 'POST' })).status, 405);
    for (const shows of [showsHealthyRegion, showsFiveNodes, showsFailover, showsNamesAsText]) await shows(desk);
  },
);
