// The addresses that releases print must lead somewhere in the manual of an installed package.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { listPackagedFiles } from '../../../packaging/package-contents.ts';
import { writeForwardingPages } from '../../../scripts/pages/forwards.ts';
import { root } from '../../harness/checkout.ts';
import { listAnchors, listLinks, pages, read } from './manual.ts';

const work = mkdtempSync(join(tmpdir(), 'cfha-manual-'));
const share = join(work, 'share');
const printed = read('test/recordings/printed-addresses.txt').match(/^docs\/.+/gm) ?? [];

const listFiles = (folder: string): readonly string[] =>
  readdirSync(resolve(root, folder), { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.md'));

beforeAll(() => void execFileSync(process.execPath, [join(root, 'scripts/share/main.ts'), share]), 120_000);
afterAll(() => rmSync(work, { recursive: true }));

test.each(['deb', 'rpm'] as const)('the .%s has every printed address, and each forwarding page leads on', (kind) => {
  const installed = listPackagedFiles(kind, { build: work, generated: work, share, listFiles })
    .filter(({ path }) => path.startsWith('/usr/share/doc/cfha/docs/'))
    .map(({ path, from }) => ({
      page: path.replace('/usr/share/doc/cfha/', ''),
      text: readFileSync(resolve(root, from), 'utf8'),
    }));
  const addresses = new Set(
    installed.flatMap(({ page, text }) => [page, ...listAnchors(text).map((anchor) => `${page}#${anchor}`)]),
  );
  const forwarded = installed.flatMap(({ page, text }) => (pages.includes(page) ? [] : listLinks(text, page)));
  expect(printed).toContain('docs/wal.md#nfs');
  expect(forwarded).toContain('docs/operate/wal.md#nfs');
  expect([...printed, ...forwarded].filter((address) => !addresses.has(address))).toEqual([]);
});

test('after npm pack, docs/ has its own pages and no forwarding page', () => {
  const { scripts } = JSON.parse(read('package.json')) as { scripts: { postpack: string } };
  cpSync(join(root, 'docs'), join(work, 'docs'), { recursive: true });
  writeForwardingPages(join(work, 'docs'));
  execFileSync('sh', ['-c', scripts.postpack], { cwd: work });
  expect(listFiles(join(work, 'docs')).toSorted()).toEqual(listFiles('docs').toSorted());
});
