// Finds a second copy of a fact that has one home.
import { expect, test } from '@jest/globals';
import { supportedVersions } from '../../lib/postgres/versions.ts';
import { productSources } from './product-sources.ts';

const { from, to } = supportedVersions;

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
];

test.each(facts)('no file repeats what $home says', ({ home, pattern, copies }) => {
  for (const copy of copies) expect(copy).toMatch(pattern);
  expect(productSources.map(({ path }) => path)).toContain(home);
  const repeating = productSources.filter(({ path, code }) => path !== home && pattern.test(code));
  expect(repeating.map(({ path }) => path)).toEqual([]);
});
