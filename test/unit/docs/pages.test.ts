import { existsSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { expect, test } from '@jest/globals';
import { documentedMessages } from '../../../cli/codes/catalogues.ts';
import { alerts } from '../../../status/serve/metrics/alerts.ts';
import { root } from '../../harness/checkout.ts';
import { productFolders } from '../../../scripts/folders.ts';
import { productSources } from '../product-sources.ts';
import { pages, read } from './manual.ts';

/** Returns the cells of each table row of a page. */
function listRows(page: string): readonly (readonly string[])[] {
  return [...read(page).matchAll(/^\| (.+) \|$/gm)].map(([, row = '']) => row.split(' | ').map((cell) => cell.trim()));
}

test('every row of a table has as many cells as its head: GitHub hides the others', () => {
  const countCells = (row = ''): number => row.split(/(?<!\\)\|/).length;
  const unevenRows = pages.flatMap((page) =>
    (read(page).match(/(?:^ *\|.*\|\n){2,}/gm) ?? []).flatMap((table) => {
      const rows = table.trimEnd().split('\n');
      return rows.filter((row) => countCells(row) !== countCells(rows[0])).map((row) => `${page}: ${row}`);
    }),
  );
  expect(unevenRows).toEqual([]);
});

test('the times in the README are those of performance.md', () => {
  const compared = listRows('README.md').filter(([, own = '']) => /^[\d.]+ s$/.test(own));
  const measured = listRows('docs/reference/performance.md').map((row) => row.slice(0, 3));
  expect(compared.length).toBeGreaterThan(0);
  for (const row of compared) expect(measured).toContainEqual(row);
});

test('every alert links to the remedy of a message, or to the page about failovers', () => {
  const codes = documentedMessages.map(({ code }) => code);
  const rows = listRows('docs/reference/metrics.md').filter(([name = '']) => name.includes('`Cfha'));
  expect(rows).toHaveLength(Object.keys(alerts).length);
  const ofProblems = rows.filter(([, , meaning = '']) => !meaning.includes('troubleshoot/after-a-failover.md'));
  for (const [, , meaning = ''] of ofProblems)
    expect(codes).toContain(/\]\(\.\.\/messages\.md#(\w+)\)/.exec(meaning)?.[1]);
});

/** Returns the paths that a page names: code spans that start with a folder of the project, without a placeholder. */
function pathsIn(page: string): readonly string[] {
  const folders = readdirSync(root, { withFileTypes: true }).flatMap((one) => (one.isDirectory() ? [one.name] : []));
  return [...read(page).matchAll(/`([\w.-]+\/[\w./-]*)`/g)]
    .map(([, path = '']) => path)
    .filter((path) => folders.includes(path.split('/')[0] ?? '') && !path.includes('/NAME'));
}

test.each(['docs/internals/architecture.md', 'docs/internals/developer-guide.md'])(
  'every path that %s names exists',
  (page) => {
    const paths = pathsIn(page);
    expect(paths.length).toBeGreaterThan(10);
    expect(paths.filter((path) => !existsSync(join(root, path)))).toEqual([]);
  },
);

test('architecture.md and scripts/folders.ts name every folder of the product', () => {
  const found = [...new Set(productSources.map(({ path }) => path.replace(/\/.*/, '')))];
  const described = listRows('docs/internals/architecture.md').map(([folder]) => folder);
  expect(found.toSorted()).toEqual([...productFolders, 'packaging'].toSorted());
  expect(found.filter((folder) => !described.includes(`\`${folder}/\``))).toEqual([]);
});

test('every function, type and constant that the developer guide names exists', () => {
  const names = [...read('docs/internals/developer-guide.md').matchAll(/`([A-Za-z][a-z]+[A-Z][A-Za-z]+)`/g)].map(
    ([, name = '']) => name,
  );
  const sources = pathsIn('docs/internals/developer-guide.md').filter(
    (path) => path.endsWith('.ts') && !path.startsWith('test/unit/'),
  );
  const words = new Set(
    [...new Set(sources.map(dirname))].flatMap(listSources).flatMap((path) => read(path).split(/\W+/)),
  );
  expect(names.length).toBeGreaterThan(10);
  expect(names.filter((name) => !words.has(name))).toEqual([]);
});

function listSources(folder: string): readonly string[] {
  const names = readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.endsWith('.ts')).map((name) => join(folder, name));
}

type Rule = Readonly<{ name: string; from: { path?: string }; to: { path?: string } }>;

test('the picture in architecture.md has the imports that dependency-cruiser allows', () => {
  const { forbidden } = createRequire(import.meta.url)(join(root, '.dependency-cruiser.cjs')) as { forbidden: Rule[] };
  const picture = /```mermaid\n([^`]*)```/.exec(read('docs/internals/architecture.md'))?.[1] ?? '';
  const arrows = new Map(
    [...picture.matchAll(/^ *(\w+) --> (.+)$/gm)].map(([, from = '', to = '']) => [from, to.split(' & ')]),
  );
  for (const folder of productFolders) {
    const closed = forbidden.find(({ name }) => name === `directions-of-${folder}`)?.to.path ?? '^()/';
    const allowed = productFolders.filter((other) => other !== folder && !new RegExp(closed).test(`${other}/`));
    const common = ['lib', 'meta'].includes(folder) ? [] : ['lib', 'meta'];
    expect([folder, [...(arrows.get(folder) ?? []), ...common].toSorted()]).toEqual([folder, allowed]);
  }
});

test.each(['docs/start/getting-started.md', 'docs/build/fencing.md'])(
  'the region files of %s have the certificate of the vCenter verified',
  (page) => {
    const options = [...read(page).matchAll(/(?:^ +options: \{ ip: |--fence-options 'ip=)vc([^}']*)/gm)].map(
      ([, list = '']) => list,
    );
    expect(options.length).toBeGreaterThan(0);
    for (const list of options) {
      expect(list).toMatch(/\bssl(: |=)1\b/);
      expect(list).not.toContain('ssl_insecure');
    }
  },
);

test('the page of a node names each unit of the product, and no unit or path that the product lacks', () => {
  const page = read('docs/reference/node.md');
  const code = productSources.map((source) => source.code).join('\n');
  const listUnits = (text: string) => new Set(text.match(/\bcfha-[a-z-]+(?=\.(?:service|timer)\b)/g));
  // The preflight gives this name to a unit that systemd only checks.
  const units = [...listUnits(code)].filter((unit) => unit !== 'cfha-probe');
  expect(units.filter((unit) => !listUnits(page).has(unit))).toEqual([]);
  const paths = page.match(/(?<=`)\/(?:etc|var)\/[\w/.-]*cfha[\w/.-]*/g) ?? [];
  const names = [...listUnits(page)].map((unit) => unit.replace(/^cfha-global-(?=check)/, ''));
  expect([...paths, ...names].filter((name) => !code.includes(name))).toEqual([]);
});

test('no single value of the dashboard outlasts its series, and each line names its server', () => {
  type Panel = { type: string; targets: { instant?: boolean; legendFormat: string }[]; fieldConfig: object };
  const { panels } = JSON.parse(read('docs/monitoring/cfha-dashboard.json')) as { panels: Panel[] };
  const { stat = [], timeseries = [] } = Object.groupBy(panels, ({ type }) => type);
  expect([stat.length, stat.length + timeseries.length]).toEqual([4, panels.length]);
  for (const panel of stat)
    expect(panel).toMatchObject({ targets: [{ instant: true }], fieldConfig: { defaults: { noValue: 'unknown' } } });
  for (const { legendFormat } of timeseries.flatMap(({ targets }) => targets))
    expect(legendFormat).toContain('{{instance}}');
});
