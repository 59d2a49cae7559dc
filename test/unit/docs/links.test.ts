import { expect, test } from '@jest/globals';
import { documentedMessages } from '../../../cli/codes/catalogues.ts';
import { productSources } from '../product-sources.ts';
import { leadsSomewhere, listLinks, pages, read } from './manual.ts';

const listBroken = (place: string, addresses: readonly string[]): readonly string[] =>
  addresses.filter((address) => !leadsSomewhere(address)).map((address) => `${place}: ${address}`);

test('every link in a page leads to a file, and to its anchor', () => {
  expect(pages.flatMap((page) => listBroken(page, listLinks(read(page), page)))).toEqual([]);
});

test('docs/README.md leads to every page of the manual', () => {
  const linked = listLinks(read('docs/README.md'), 'docs/README.md');
  expect(pages.filter((page) => /^docs\/(?!decisions)\w+\//.test(page) && !linked.includes(page))).toEqual([]);
});

test('every page and anchor that the product names exists', () => {
  const broken = productSources.flatMap(({ path }) => {
    const text = read(path);
    const plain = text.match(/(?<![\w/-])docs\/[\w/-]+\.md(?:#[\w-]+)?/g) ?? [];
    const linked = [...text.matchAll(/\]\(([\w/-]+\.md(?:#[\w-]+)?)\)/g)].map(([, link = '']) => `docs/${link}`);
    return listBroken(path, [...plain, ...linked]);
  });
  expect(broken).toEqual([]);
});

test('every message has an anchor in the page that cfha explain names as its runbook', () => {
  const runbooks = documentedMessages.map(({ page, anchor }) => `${page}#${anchor}`);
  expect(listBroken('cfha explain', runbooks)).toEqual([]);
});
