import { describe, expect, it } from '@jest/globals';
import {
  parseDatabases,
  type SourceDatabase,
  type SourceFacts,
} from '../../../../bootstrap/source/look/source-facts.ts';
import { listCollationFindings } from '../../../../bootstrap/source/findings/collations.ts';
import { selectSettingsToTest } from '../../../../bootstrap/source/findings/settings.ts';
import { listSourceContentFindings } from '../../../../bootstrap/source/findings/source.ts';
import { aContext, aFile, aSpec } from '../pretend-hosts.ts';
import { listSettingDifferences } from '../../../../bootstrap/source/comparison/settings.ts';

type Used = SourceDatabase['collations'][number];

const contextWith = (postgres: object) => aContext(aSpec({ postgres: { ...aFile.postgres, ...postgres } }));
const context = contextWith({ settings: { shared_buffers: '1GB' } });
const byDefault: Used = { entry: { collname: 'default' }, actual: null, total: 1, indexes: ['public."a b"'] };

function aDatabase(entry: object = {}, used: Partial<Used> = {}, initial?: string): SourceDatabase {
  return {
    entry: { datname: 'vmdb', datcollate: 'en_US.UTF-8', datctype: 'en_US.UTF-8', ...entry },
    extensions: ['plpgsql', 'pglogical'],
    initial: { collname: 'en_US.utf8', collversion: initial },
    collations: [{ ...byDefault, ...used }],
  };
}

describe('the collations of a physical copy', () => {
  const find = (database: SourceDatabase) => listCollationFindings({ databases: [database], glibc: '2.36' });
  const named = (more: object) => ({ entry: { collname: 'x', ...more } });
  const icu = named({ collprovider: 'i', collversion: '153.14' });
  it.each<[string, SourceDatabase, [string, string] | undefined]>([
    ['9.2 records nothing', aDatabase(), ['glibc of an unknown version', '2.36']],
    ['13 from another glibc', aDatabase({}, {}, '2.17'), ['glibc 2.17', '2.36']],
    ['13 from the same glibc', aDatabase({}, {}, '2.36'), undefined],
    ['15, refreshed after initdb', aDatabase({ datlocprovider: 'c', datcollversion: '2.36' }, {}, '2.17'), undefined],
    [
      '15 from another glibc',
      aDatabase({ datlocprovider: 'c', datcollversion: '2.28' }, {}, '2.36'),
      ['glibc 2.28', '2.36'],
    ],
    ['the locale C', aDatabase({ datcollate: 'C' }), undefined],
    ['the locale C.UTF-8', aDatabase({ datcollate: 'C.UTF-8' }), undefined],
    ['the provider builtin', aDatabase({ datlocprovider: 'b' }), undefined],
    ['a column with C', aDatabase({}, named({ collcollate: 'C' })), undefined],
    [
      'a column with a locale',
      aDatabase({ datcollate: 'C' }, named({ collcollate: 'cs_CZ', collversion: '2.28' })),
      ['glibc 2.28', '2.36'],
    ],
    ['the same ICU', aDatabase({}, { ...icu, actual: '153.14' }), undefined],
    ['another ICU', aDatabase({}, { ...icu, actual: '153.120' }), ['ICU collation 153.14', '153.120']],
    ['ICU before the copy', aDatabase({}, icu), ['ICU collation 153.14', 'an unknown version']],
  ])('%s', (_, database, versions) => {
    expect(find(database)).toMatchObject(versions === undefined ? [] : [{ built: versions[0], present: versions[1] }]);
  });
});

describe('a setting of the source', () => {
  it.each([
    [
      'lc_time',
      'C',
      ['the setting lc_time is x today, and C in the region: Write a value for lc_time into postgres.settings'],
    ],
    [
      'sql_inheritance',
      null,
      ['the setting sql_inheritance is x today, and does not exist in the region: Check that no application needs it'],
    ],
    ['checkpoint_segments', null, [expect.stringMatching(/Write a value for max_wal_size/)]],
    ['shared_buffers', '1GB', []],
    ['wal_sender_timeout', '15s', []],
    ['archive_command', '', []],
  ])('%s becomes %j', (name, after, wanted) => {
    const found = listSettingDifferences(
      context,
      [{ name, before: 'x', after, restart: false }],
      new Map([[name, 'x']]),
    );
    expect(found.map(({ says, remedy }) => `${says}: ${remedy}`)).toEqual(wanted);
  });

  it('reaches a command line only if it is no secret and postgres.settings allows it', () => {
    const settings = { work_mem: '9MB', config_file: '/x', 'a b': '1', 'app.token': 'x', shared_buffers: '1MB' };
    expect(selectSettingsToTest(context, settings)).toEqual({ work_mem: '9MB' });
  });
});

describe('the content of a source', () => {
  const server = { address: '10.9.9.9', user: 'copier', password: { file: 'x' } };
  const source: SourceFacts = {
    databases: [aDatabase()],
    errors: [],
    extensions: ['plpgsql', 'pglogical'],
    settings: { work_mem: '9MB' },
    glibc: '2.36',
  };
  const complete = { missingExtensions: [], locales: ['C', 'en_US.utf8'] };
  it.each([
    [{ dump: server }, ['MOVE_REFUSED']],
    [{ dump: { ...server, stop: false } }, []],
    // Its user is not known to be a superuser.
    [{ dump: { ...server, stop: true } }, ['MOVE_REFUSED']],
    [{ upgrade: { data: '/srv/old' } }, ['SOURCE_COLLATION']],
    [{ clone: server }, ['MOVE_REFUSED', 'SOURCE_COLLATION']],
    [{ clone: { ...server, follow: true } }, ['SOURCE_COLLATION']],
    [{ dump_file: '/srv/file' }, ['SOURCE_UNSEEN', 'SOURCE_COLLATION']],
  ])('%j gets the findings %j', (way, codes) => {
    const found = listSourceContentFindings(contextWith({ source: way }), {
      source,
      offers: { db1: complete },
      checks: {},
    });
    expect(found.map(({ code }) => code)).toEqual(codes);
  });

  it('needs its extensions and locales on every node', () => {
    const offers = { db1: complete, db2: { missingExtensions: ['pglogical'], locales: ['C'] } };
    const found = listSourceContentFindings(contextWith({ source: { dump: server } }), { source, offers, checks: {} });
    expect(found.filter((one) => 'host' in one)).toEqual([
      { code: 'SOFTWARE_MISSING', host: 'db2', part: 'extensions of the source', names: 'pglogical (in vmdb)' },
      { code: 'SOFTWARE_MISSING', host: 'db2', part: 'locale of the source', names: 'en_US.UTF-8' },
    ]);
  });

  it('is read between warnings, without control characters; an error is kept', () => {
    const answers = [
      `WARNING: old\n${JSON.stringify(aDatabase({ datname: 'a\u001bb' }))}\n`,
      'psql: error: refused\nmore',
    ];
    expect(parseDatabases(answers)).toMatchObject({
      databases: [{ entry: { datname: 'a?b' } }],
      errors: ['psql: error: refused'],
    });
  });
});
