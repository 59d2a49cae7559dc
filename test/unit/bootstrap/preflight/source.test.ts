import { describe, expect, it } from '@jest/globals';
import { parse } from 'yaml';
import {
  parseDatabases,
  type SourceDatabase,
  type SourceFacts,
} from '../../../../bootstrap/source/look/source-facts.ts';
import { listCollationFindings } from '../../../../bootstrap/source/findings/collations.ts';
import { listSourceSettingNotes, selectSettingsToTest } from '../../../../bootstrap/source/findings/settings.ts';
import { listSourceContentFindings } from '../../../../bootstrap/source/findings/source.ts';
import { aContext, aFile, aSpec } from '../pretend-hosts.ts';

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
  const find = (database: SourceDatabase) => listCollationFindings(context, { databases: [database], glibc: '2.36' });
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

  it('get a command with quoted names, or one for the whole database if not all indexes are named', () => {
    const start =
      "runuser --pty -u postgres -- env 'PGDATABASE=$(id)' /usr/lib/postgresql/15/bin/reindexdb --port=5432";
    expect(find(aDatabase({ datname: '$(id)' }))).toMatchObject([{ command: `${start} '--index=public."a b"'` }]);
    expect(find(aDatabase({ datname: '$(id)' }, { total: 31 }))).toMatchObject([
      { command: start, indexes: 'public."a b" and 30 more' },
    ]);
  });
});

describe('a setting of the source', () => {
  const unknown = (name: string) => ({ name, error: `unrecognized configuration parameter "${name}"` });
  const refused = [unknown('checkpoint_segments'), unknown('sql_inheritance'), { name: 'lc_time', error: 'invalid' }];
  const checks = [{ refused, known: [], missingLibraries: ['repmgr_funcs'] }];
  it.each([
    ['work_mem', '9MB', 'SOURCE_SETTINGS', '\n    work_mem: "9MB"\n'],
    ['constructor', 'x', 'SOURCE_SETTINGS', '\n    constructor: "x"\n'],
    ['checkpoint_segments', '15', 'SOURCE_SETTINGS_REFUSED', 'checkpoint_segments = 15 (replaced by max_wal_size)'],
    ['sql_inheritance', 'on', 'SOURCE_SETTINGS_REFUSED', 'sql_inheritance = on (removed)'],
    ['lc_time', 'xx', 'SOURCE_SETTINGS_REFUSED', 'lc_time = xx (invalid)'],
    [
      'shared_preload_libraries',
      'a,repmgr_funcs',
      'SOURCE_SETTINGS_REFUSED',
      'shared_preload_libraries = a,repmgr_funcs (a library is missing)',
    ],
    ['app.jwt_secret', 'hunter2', 'SOURCE_SETTINGS_REFUSED', 'app.jwt_secret (its value is not printed)'],
    ['app.server', 'host=a password=hunter2', 'SOURCE_SETTINGS_REFUSED', 'app.server (its value is not printed)'],
    ['log_line_prefix', '\u001b[2J', 'SOURCE_SETTINGS_REFUSED', 'log_line_prefix (its value is not printed)'],
    ['primary_conninfo', 'password=hunter2', 'SOURCE_SETTINGS_OWNED', 'primary_conninfo (postgres.replication)'],
    ['ssl_key_file', 'a.key', 'SOURCE_SETTINGS_OWNED', 'ssl_key_file (tls)'],
    ['wal_level', 'minimal', 'SOURCE_SETTINGS_OWNED', 'wal_level = minimal (cfha’s default is replica)'],
  ])('%s = %j is in %s', (name, value, code, settings) => {
    expect(listSourceSettingNotes(context, { [name]: value }, checks)).toMatchObject([{ code, settings }]);
  });

  it('is left out if the region file has it, or if cfha has the same value', () => {
    expect(listSourceSettingNotes(context, { shared_buffers: '128MB', wal_level: 'replica' }, checks)).toEqual([]);
  });

  it('keeps its value when it is pasted', () => {
    const settings = { fsync: 'on', log_line_prefix: `%t: "%u" #\\ '`, unix_socket_permissions: '0770' };
    const [note] = listSourceSettingNotes(context, settings, []);
    expect(parse(`settings:${note?.code === 'SOURCE_SETTINGS' ? note.settings : ''}`)).toEqual({ settings });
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
    [{ dump: server }, ['SOURCE_SETTINGS']],
    [{ upgrade: { data: '/srv/old' } }, ['SOURCE_SETTINGS', 'SOURCE_COLLATION']],
    [{ clone: server }, ['SOURCE_COLLATION']],
  ])('%j gets the notes %j', (way, codes) => {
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
      { code: 'SOURCE_EXTENSION_MISSING', host: 'db2', extensions: 'pglogical (in vmdb)' },
      { code: 'SOURCE_LOCALE_MISSING', host: 'db2', locale: 'en_US.UTF-8' },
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
