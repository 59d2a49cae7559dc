import { expect, it } from '@jest/globals';
import { planMigration, planRelease, type MigrationPlan, type Survey } from '../../../../sites/migration/plan.ts';

type Change = Partial<Survey>;

const scripts: Survey = {
  config: 'a',
  server: 'primary',
  streams: false,
  toRetire: ['rename'],
  toRestore: [],
  cfha: 'absent',
  hasWrongBootState: false,
  problems: [],
  conflicts: [],
};
const retired: Change = { toRetire: [], toRestore: ['rename back'] };
const migrated: Change = { ...retired, cfha: 'ready' };

const survey = (first: Change, second: Change) => ({
  first: { ...scripts, ...first },
  second: { ...scripts, server: 'standby', streams: true, ...second },
});
const summarize = ({ steps, problems }: MigrationPlan): string =>
  problems.length > 0
    ? problems.map(({ site, problem }) => `refused: ${site}: ${problem}`).join('\n')
    : steps.map(({ site, step }) => `${step} ${site}`).join(', ');
const refused = (text: string) => expect.stringContaining(`refused: ${text}`);

it.each<[string, Change, Change, unknown]>([
  ['the scripts', {}, {}, 'retire second, retire first, install first, install second'],
  ['one step done', {}, retired, 'retire first, install first, install second'],
  ['a first site without its lease', { ...retired, cfha: 'started' }, retired, 'install first, install second'],
  ['three steps done', migrated, retired, 'install second'],
  ['a migrated pair', migrated, migrated, ''],
  ['a migrated pair after a switchover', { ...migrated, server: 'standby' }, { ...migrated, server: 'primary' }, ''],
  ['scripts beside cfha', migrated, { cfha: 'ready' }, 'retire second, install second'],
  ['no scripts', { toRetire: [] }, { toRetire: [] }, refused('second: neither site has Red Hat’s pgsql-* scripts')],
  ['a stopped first site', { server: 'stopped' }, {}, refused('first: PostgreSQL is not the primary')],
  ['two primaries', {}, { server: 'primary' }, refused('second: PostgreSQL does not stream')],
  ['a standby without a stream', {}, { streams: false }, refused('second: PostgreSQL does not stream')],
  ['two files', { config: 'b' }, {}, refused('first: global.yaml')],
  ['a problem', { problems: ['no nft'] }, {}, refused('first: no nft')],
  ['a conflict', {}, { conflicts: ['both exist'] }, refused('second: both exist')],
])('a migration of %s', (_, first, second, expected) => {
  expect(summarize(planMigration(survey(first, second)))).toEqual(expected);
});

const all = 'remove second, remove first, restore first, restore second';

it.each<[string, Change, Change, unknown]>([
  ['a migrated pair', migrated, migrated, all],
  ['a pair without its witnesses', { ...migrated, problems: ['too few'] }, migrated, all],
  ['the scripts', {}, {}, ''],
  ['a pair that never had scripts', { ...migrated, toRestore: [] }, { ...migrated, toRestore: [] }, ''],
  [
    'a site that a last script has promoted',
    {},
    { ...retired, server: 'primary' },
    'remove second, remove first, restore second',
  ],
  ['a pair after a failover', migrated, { ...migrated, server: 'primary' }, refused('second: PostgreSQL does not')],
  ['a conflict', { ...migrated, conflicts: ['both exist'] }, migrated, refused('first: both exist')],
])('a release of %s', (_, first, second, expected) => {
  expect(summarize(planRelease(survey(first, second)))).toEqual(expected);
});

it('the plan names a change of the start at boot', () => {
  const { steps } = planMigration(survey({ hasWrongBootState: true }, {}));
  expect(steps.flatMap(({ changes }) => changes).filter((one) => one.includes('boot'))).toEqual([
    'disable PostgreSQL at boot',
  ]);
});
