import { expect, it } from '@jest/globals';
import { getSubscriptionName, listExcludedTables, parseFeedSpec } from '../../../feed/file/feed-file.ts';

const file = `passfile: feed.pgpass
global: { host: /var/run/postgresql, user: postgres }
regions:
  - { number: 10, host: 10.1.0.100, user: cloudforms }
  - { number: 20, host: 10.2.0.100, user: cloudforms, exclude_presets: [cloudforms-far] }
exclude_presets: [manageiq]
exclude_tables: [big_table]
`;

it('a feed file has ManageIQ’s names by default', () => {
  const read = parseFeedSpec(file);
  if ('problems' in read) throw new Error(JSON.stringify(read.problems));
  const { spec } = read;
  expect([spec.publication, spec.global.database, ...spec.regions.map(getSubscriptionName)]).toEqual([
    'miq',
    'vmdb_production',
    'region_10_subscription',
    'region_20_subscription',
  ]);
  const excluded = spec.regions.map((region) => listExcludedTables(spec, region));
  expect(
    excluded.map((names) => ['metrics_23', 'big_table', 'advanced_settings'].map((name) => names.has(name))),
  ).toEqual([
    [true, true, false],
    [true, true, true],
  ]);
});

it('all problems are reported with their lines', () => {
  const wrong = file.replace('number: 20', 'number: 10').replace('big_table', 't'.repeat(64));
  const found = (text: string) => {
    const read = parseFeedSpec(text);
    return 'problems' in read ? read.problems.map(({ path, at }) => `${at?.line}: ${path}`) : [];
  };
  expect(found(wrong)).toEqual(['7: exclude_tables[0]']);
  expect(found(file.replace('number: 20', 'number: 10'))).toEqual(['5: regions[1].number']);
  expect(found(file.replace('user: postgres', 'usr: postgres'))).toEqual(['2: global.user', '2: global.usr']);
});
