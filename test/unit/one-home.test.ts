// Finds a second copy of a fact that has one home, and the places that must follow a change of such a fact.
import { expect, test } from '@jest/globals';
import { listPasswords, readSecrets } from '../../region/file/passwords.ts';
import { regionFileSchema } from '../../region/file/schema.ts';
import { listFileKeys } from '../../lib/config-file/key-list.ts';
import { externalTools } from '../../lib/jobs/external-tools.ts';
import { supportedVersions } from '../../lib/postgres/versions.ts';
import { productSources } from './product-sources.ts';

const { from, to } = supportedVersions;
const regionKeys = listFileKeys(regionFileSchema).map(({ path }) => path);

const facts = [
  {
    home: 'lib/postgres/versions.ts',
    pattern: new RegExp(
      `\\b${from}(, | to |-|, to: )${to}\\b|\\b${from}( or later|0000\\b)|(older than|Version =) ${from}\\b`,
    ),
    copies: [`integer(${from}, ${to})`, `needs ${from} or later`, `version >= ${from}0000`],
  },
  {
    home: 'lib/postgres/lag-limits.ts',
    pattern: /((\blag|Lag)(Limit)?(Bytes|Megabytes|Mb)?|[lL]ossBytes)(:| =| [<>]=?) [1-9]|\?lag=\d/,
    copies: ['const maxLagBytes = 16 * megabyte', 'if (lagBytes > 4096)', '/replica?lag=16MB'],
  },
  {
    home: 'lib/postgres/data/base-backup.ts',
    pattern: /['`]--(checkpoint|wal-method|tablespace-mapping)=|-c(', '| )fast|-X(', '| )(stream|fetch|none)|--label=/,
    copies: ["['--checkpoint=fast']", 'pg_basebackup -D "$data" -X stream'],
  },
  {
    home: 'lib/host/processes/systemd.ts',
    pattern: /'systemd-run',(?!.*'\/bin\/sh')/,
    copies: ["['systemd-run', '--quiet', 'ip', 'link']"],
  },
  { home: 'meta/agent-names.ts', pattern: /\(recovery\|rep_mode/, copies: ["file !~ '/(recovery|rep_mode)[.]conf$'"] },
  { home: 'lib/pacemaker/cib/file.ts', pattern: /\/cib\/cib\.xml/, copies: ["'/var/lib/pacemaker/cib/cib.xml'"] },
  {
    home: 'lib/pacemaker/cib/nvpairs.ts',
    pattern: /<nvpair [^>]*value=/,
    copies: ['<nvpair id="a" name="b" value="c"/>'],
  },
  { home: 'lib/pacemaker/node-name.ts', pattern: /\[\.-\]\/g, ['"]_/, copies: ["node.replaceAll(/[.-]/g, '_')"] },
  { home: 'lib/host/network/port-script.ts', pattern: /\/dev\/tcp\//, copies: ['exec 3<>/dev/tcp/db1/22'] },
  { home: 'lib/config-file/ssh-values.ts', pattern: /known_hosts: key\(/, copies: ['known_hosts: key(filePath)'] },
  {
    home: 'lib/host/hosts.ts',
    pattern: /\brun: \(\w+: string, command: Command/,
    copies: ['readonly run: (node: string, command: Command) => Promise<Result>'],
  },
];

test.each(facts)('no file repeats what $home says', ({ home, pattern, copies }) => {
  for (const copy of copies) expect(copy).toMatch(pattern);
  expect(productSources.map(({ path }) => path)).toContain(home);
  const repeating = productSources.filter(({ path, code }) => path !== home && pattern.test(code));
  expect(repeating.map(({ path }) => path)).toEqual([]);
});

test('a file that chooses among the backup tools knows each', () => {
  const incomplete = productSources.filter(({ code }) => {
    const known = externalTools.filter((tool) => new RegExp(`\\b${tool}\\b`).test(code));
    return known.length > 1 && known.length < externalTools.length;
  });
  expect(incomplete.map(({ path }) => path)).toEqual([]);
  const keys = externalTools.flatMap((tool) => [`backup.${tool}`, `postgres.source.backup.${tool}`]);
  expect(regionKeys).toEqual(expect.arrayContaining(keys));
});

test('each password of the region file is read, and listed for masking', () => {
  const paths = regionKeys.flatMap((path) => /^(.+)\.prompt$/.exec(path)?.[1] ?? []);
  expect(paths).toContain('postgres.roles[].password');
  const missed = paths.filter((path) => {
    const file = path
      .split(/\.|(?=\[)/)
      .reduceRight<unknown>((inner, name) => (name === '[]' ? [inner] : { [name]: inner }), { prompt: true });
    const read = readSecrets(file, '/', { fromEnvironment: () => undefined, ask: () => 'typed' }).passwords();
    return 'problem' in read || !listPasswords(read).includes('typed');
  });
  expect(missed).toEqual([]);
});

test('only the services that docs/internals/threat-model.md names lack a sandbox', () => {
  const unconfined = productSources.flatMap(({ code }) =>
    [...code.matchAll(/ExecStart: (\[.*?\]|\w+)[^;]*/g)]
      .filter(([restOfUnit]) => !/sandbox/i.test(restOfUnit))
      .map(([, command]) => command),
  );
  expect(unconfined.toSorted()).toEqual([
    "['/bin/sh', '-c', `while sleep 3; do ${routesScriptPath}; done`]",
    "['/etc/cfha/firewall', 'start']",
    "['/sbin/ip', 'address', 'replace', ...place, ...flags]",
    "['/usr/bin/env', `${bindir}/postgres`, '-D', data, ...options]",
    "[`${bindir}/postgres`, '-D', data]",
    'argv', // the scheduled switchover
  ]);
});
