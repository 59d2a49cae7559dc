// Lists the files and locales that a server needs to start and to serve its databases, and has the script that looks
// for them.
import { basename, dirname, resolve } from 'node:path';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { quoted } from '../../../lib/host/processes/shell.ts';
import { parseConninfoOrEmpty, type Conninfo } from '../../../lib/postgres/client/conninfo.ts';
import { formatPrivacyRepair, selectPassfile } from '../../../lib/postgres/client/libpq/ignored-passfile.ts';
import type { ParameterValues } from '../../../meta/parameters.ts';
import { needsPassword } from '../application/barriers.ts';
import { readNextValue, splitList, type DatabaseNeed, type ServerCatalog } from './catalog.ts';
import type { Defect } from '../../facts/topics/server.ts';
import { isTrueSetting } from '../../../lib/postgres/settings/config-text.ts';

/** A need is met if one of its `candidates` passes the test. `defect`: what is reported otherwise. */
export type Need = {
  readonly test:
    'file' | 'program' | 'library' | 'extension' | 'locale' | 'private' | 'writable' | 'plain' | 'secret' | 'key';
  readonly candidates: readonly string[];
  readonly defect: Defect;
};

/**
 * Reads the server's library path, then lines `NUMBER TEST CANDIDATE`. Prints the number of each line that passes its
 * test.
 */
export const needsScript = `read -r LD_LIBRARY_PATH; export LD_LIBRARY_PATH
any() { for file; do [ -r "$file" ] && return; done; }
lacks() { [ $((0$(stat -L -c %a "$2") & $1)) = 0 ]; }
is_secret() { [ -O "$1" ] && [ -r "$1" ] && lacks 077 "$1"; }
while read -r number test one; do
  case $test in
    file) [ -r "$one" ] ;;
    program) [ -x "$one" ] ;;
    library) [ -f "$one" ] && links=$(ldd "$one" 2>&1) && [ "\${links#*not found}" = "$links" ] ;;
    extension) any "$one.sql" "$one"--*.sql "\${one%--*}"--*"--\${one##*--}.sql" ;;
    locale) [ -z "$(env LC_ALL="$one" locale charmap 2>&1 >/dev/null)" ] ;;
    # The watcher's sandbox makes some directories read-only, so the owner's permissions count too.
    writable) [ -w "$one" ] || { [ -O "$one" ] && [ $((0$(stat -L -c %a "$one") & 0700)) = $((0700)) ]; } ;;
    private) [ -O "$one" ] && [ $((0$(stat -L -c %a "$one") & 0727)) = $((0700)) ] ;;
    plain) [ -f "$one" ] ;;
    secret) [ ! -f "$one" ] || is_secret "$one" ;;
    # The server and libpq also accept a key that root shares with a group (be-secure-common.c, fe-secure-openssl.c).
    key) [ ! -f "$one" ] || is_secret "$one" || { [ -r "$one" ] && [ "$(stat -L -c %u "$one")" = 0 ] && lacks 037 "$one"; } ;;
  esac && echo "$number"
done; true`;

function describeMissing(subject: string, what: string, relative: boolean): Defect {
  const says = `${what} is missing or unusable`;
  return { code: 'SOFTWARE_MISSING', subject, says, todo: `install ${what}`, relative };
}

function needLibrary(catalog: ServerCatalog, name: string, relative: boolean): Need {
  const directories = readNextValue(catalog, 'dynamic_library_path').split(':');
  // From version 18 on, the path is also searched for a name that begins with $libdir.
  const plain = name.replace(/^\$libdir\//, '');
  const paths = [name, ...directories.map((one) => `${one}/${plain}`)].map((one) =>
    one.replace(/^\$libdir/, () => catalog.libraries),
  );
  const candidates = [...new Set(paths)].filter((one) => one.startsWith('/')).flatMap((one) => [one, `${one}.so`]);
  const defect = describeMissing(
    `${relative ? 'library' : 'preload'} ${basename(name)}`,
    `the ${relative ? '' : 'preloaded '}library ${basename(name)}`,
    relative,
  );
  const todo = relative ? defect.todo : `${defect.todo}, or remove it from shared_preload_libraries and its like`;
  return { test: 'library', candidates, defect: { ...defect, todo } };
}

function needLocale(name: string, relative: boolean): readonly Need[] {
  if (['', 'C', 'POSIX'].includes(name)) return [];
  return [
    { test: 'locale', candidates: [name], defect: describeMissing(`locale ${name}`, `the locale ${name}`, relative) },
  ];
}

const dictionarySuffixes = new Map(
  Object.entries({ stopwords: 'stop', dictfile: 'dict', afffile: 'affix', synonyms: 'syn', rules: 'rules' }),
);

function needDictionaryFiles({ share }: ServerCatalog, { name: template, detail }: DatabaseNeed): readonly Need[] {
  return [...detail.matchAll(/(\w+) = '(\w+)'/g)].flatMap(([, option = '', name = '']): Need | [] => {
    const suffix = template === 'thesaurus' && option === 'dictfile' ? 'ths' : dictionarySuffixes.get(option);
    if (suffix === undefined) return [];
    const file = `${share}/tsearch_data/${name}.${suffix}`;
    return {
      test: 'file',
      candidates: [file],
      defect: describeMissing(`file ${file}`, `the text-search file ${file}`, true),
    };
  });
}

export function listDatabaseNeeds(catalog: ServerCatalog, need: DatabaseNeed): readonly Need[] {
  const { kind, name, detail } = need;
  switch (kind) {
    case 'library':
      return [needLibrary(catalog, name, true)];
    case 'extension': {
      // A package without a script for this version is older than the database, and its library lacks functions.
      const defect = describeMissing(`extension ${name} ${detail}`, `version ${detail} of the extension ${name}`, true);
      return [{ test: 'extension', candidates: [`${catalog.share}/extension/${name}--${detail}`], defect }];
    }
    case 'dictionary':
      return needDictionaryFiles(catalog, need);
    case 'locale':
      return needLocale(name, true);
    case 'icu':
      return [];
  }
}

const writtenDirectories = ['base', 'global', 'pg_wal', 'pg_wal/archive_status', 'pg_xact', 'pg_replslot'];

const needPath = (test: Need['test'], path: string, [says, todo]: readonly [string, string]): Need => ({
  test,
  candidates: [path],
  defect: { code: 'SETTINGS_UNFIT', says, todo },
});

const needFile = (path: string, pgdba: string, test: Need['test'] = 'file'): Need =>
  needPath(test, path, [`${pgdba} cannot read ${path}`, `restore ${path}`]);

const needKey = (path: string, pgdba: string): Need =>
  needPath('key', path, [
    `the owner or the permissions of the TLS key ${path} prevent its use`,
    formatPrivacyRepair(path, pgdba),
  ]);

/**
 * Returns the files with which this server logs in as a standby. A primary needs them after a failover. `home`: that of
 * `pgdba`.
 */
export function listLoginNeeds({ rules }: ServerCatalog, p: ParameterValues, home: string): readonly Need[] {
  const options = {
    ...parseConninfoOrEmpty(p.primary_conninfo_opt),
    ...(p.passfile !== '' && { passfile: p.passfile }),
  };
  const client = { role: p.repuser, database: 'replication', addresses: [] };
  return [
    ...(needsPassword(rules, client) ? needPassfile(options, p.pgdba, home) : []),
    ...needClientTls(options, p.pgdba),
  ];
}

function needPassfile(options: Conninfo, pgdba: string, home: string): readonly Need[] {
  if ((options['password'] ?? '') !== '') return [];
  const passfile = selectPassfile(options, home);
  const says = `the owner or the permissions of the password file ${passfile} prevent a login as a standby`;
  return [
    ...('passfile' in options ? [needFile(passfile, pgdba, 'plain')] : []),
    needPath('secret', passfile, [says, formatPrivacyRepair(passfile, pgdba)]),
  ];
}

function needClientTls({ sslmode = '', sslrootcert = '', sslkey = '' }: Conninfo, pgdba: string): readonly Need[] {
  return [
    ...(sslmode.startsWith('verify-') && sslrootcert.startsWith('/') ? [needFile(sslrootcert, pgdba)] : []),
    ...(sslkey.startsWith('/') ? [needFile(sslkey, pgdba, 'plain'), needKey(sslkey, pgdba)] : []),
  ];
}

const permissionTests: readonly Need['test'][] = ['private', 'secret', 'key'];

/** One chmod -R spoils several files. Each of their defects gets the command that repairs all. */
export function listDefects(unmet: readonly Need[]): readonly Defect[] {
  const spoiled = unmet.filter(({ test }) => permissionTests.includes(test));
  const todo = [...new Set(spoiled.map(({ defect }) => defect.todo))].join(' && ');
  const fits = cleanLine(todo) === todo;
  return unmet.map((need) => (fits && spoiled.includes(need) ? { ...need.defect, todo } : need.defect));
}

/** Returns what the agent needs to promote the server, and the server to start and to open its databases. */
export function listStartNeeds(
  catalog: ServerCatalog,
  { pgctl, psql, pgdata, pgdba }: ParameterValues,
): readonly Need[] {
  const next = (name: string): string => readNextValue(catalog, name);
  const programs = [pgctl, psql, ...['postgres', 'pg_controldata'].map((name) => `${dirname(pgctl)}/${name}`)];
  const listTlsFiles = (...kinds: readonly string[]): readonly string[] =>
    kinds
      .map((kind) => (isTrueSetting(next('ssl')) ? next(`ssl_${kind}_file`) : ''))
      .flatMap((one) => (one === '' ? [] : resolve(pgdata, one)));
  const tablespaces = catalog.tablespaces.map((oid) => `pg_tblspc/${oid}`);
  const directories = [...writtenDirectories, ...tablespaces].map((one) => resolve(pgdata, one));
  const locales = [
    ...['lc_monetary', 'lc_numeric', 'lc_time', 'lc_messages'].map(next),
    ...catalog.databases.flatMap((one) => one.locales),
  ];
  return [
    ...programs.map((one): Need => ({
      test: 'program',
      candidates: [one],
      defect: describeMissing(`program ${one}`, `the program ${one}`, false),
    })),
    ...['shared_preload_libraries', 'session_preload_libraries']
      .map(next)
      .flatMap(splitList)
      .map((one) => needLibrary(catalog, one, false)),
    ...locales.flatMap((one) => needLocale(one, false)),
    ...listTlsFiles('key').flatMap((one) => [needFile(one, pgdba, 'plain'), needKey(one, pgdba)]),
    ...listTlsFiles('cert', 'ca', 'crl').map((one) => needFile(one, pgdba)),
    ...directories.map((one) =>
      needPath('writable', one, [
        `${one} is missing, or its permissions keep ${pgdba} from writing`,
        `chown ${pgdba} ${quoted(one)} && chmod u+rwx ${quoted(one)}`,
      ]),
    ),
    needPath('private', pgdata, [
      `the owner or the permissions of ${pgdata} prevent a start`,
      formatPrivacyRepair(pgdata, pgdba, '700'),
    ]),
  ];
}
