// Debian's Chromium, and what the tests read from a page. With CFHA_SCREENSHOTS=DIRECTORY they save pictures there.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { chromium, type Browser, type BrowserContextOptions, type Page } from 'playwright-core';

export const chromiumPath = '/usr/bin/chromium';
export const browserPackages = { chromium: chromiumPath, 'fonts-liberation': '/usr/share/fonts/truetype/liberation' };

export const phone = { width: 360, height: 740 };
export const desktop = { width: 1240, height: 800 };

const patienceMs = 300_000;
const flags = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

export function launchBrowser(executablePath = chromiumPath): Promise<Browser> {
  return chromium.launch({ executablePath, args: flags, timeout: patienceMs });
}

/**
 * `complaints` collects errors of the script, violations of the page's policy, and requests for anything but the page.
 */
export async function openPage(browser: Browser, options: BrowserContextOptions = {}) {
  const page = await browser.newPage({ viewport: desktop, ...options });
  page.setDefaultTimeout(patienceMs);
  const complaints: string[] = [];
  page.on('pageerror', ({ message }) => complaints.push(message));
  page.on('console', (message) => {
    if (message.text().includes('Content Security Policy')) complaints.push(message.text());
  });
  page.on('request', (request) => {
    if (!request.isNavigationRequest() && request.url() !== page.url()) complaints.push(`request for ${request.url()}`);
  });
  return { page, complaints };
}

/** Waits until a current page has this text. */
export const untilShown = (page: Page, selector: string, hasText: string | RegExp): Promise<void> =>
  page.locator(`.live ${selector}`, { hasText }).first().waitFor();

export const untilVerdict = (page: Page, headline: string): Promise<void> => untilShown(page, '#verdict h2', headline);

export const readTexts = (page: Page, selector: string): Promise<string[]> => page.locator(selector).allTextContents();

/** Whether the browser paints any element green. */
export function hasGreen(page: Page): Promise<boolean> {
  return page.evaluate<boolean>(`[...document.querySelectorAll('body *')].some((element) => {
    const { color, stroke, backgroundColor, borderTopColor } = getComputedStyle(element);
    return [color, stroke, backgroundColor, borderTopColor].some((colour) => {
      const [red, green, blue] = (colour.match(/[0-9.]+/g) ?? []).map(Number);
      return green > red && green > blue;
    });
  })`);
}

export async function untilOutOfDate(page: Page, reason = ''): Promise<void> {
  await page.getByRole('alert').filter({ hasText: reason }).waitFor();
  assert.equal(await hasGreen(page), false);
  assert.match(await page.title(), /^Out of date/);
}

/** Fails if the page is wider than the screen, or two of the selected elements overlap. */
export async function expectTidy(page: Page, selector: string): Promise<void> {
  assert.equal(await page.evaluate('document.documentElement.scrollWidth'), page.viewportSize()?.width);
  assert.ok((await page.locator(selector).count()) > 1);
  const overlaps = await page.evaluate(`[...document.querySelectorAll(${JSON.stringify(selector)})]
    .map((element) => [element.textContent, element.getBoundingClientRect()])
    .flatMap(([text, a], n, all) => all.slice(0, n)
      .filter(([, b]) => a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 1 && b.top < a.bottom - 1)
      .map(([other]) => [text, other]))`);
  assert.deepEqual(overlaps, []);
}

const largestPicture = { x: 0, y: 0, width: desktop.width, height: 2400 };

const folder = process.env['CFHA_SCREENSHOTS'];

/** Saves a command's output beside the pictures. */
export function saveOutput(text: string, name: string): void {
  if (folder !== undefined) writeFileSync(join(folder, `${name}.txt`), text);
}

export async function saveScreenshot(page: Page, name: string): Promise<void> {
  if (folder !== undefined)
    await page.screenshot({
      path: join(folder, `${name}.png`),
      fullPage: true,
      clip: largestPicture,
      caret: 'initial',
    });
}
