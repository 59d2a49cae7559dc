// The unit tests. With --cached, Jest does not run a file again that has passed with the same sources.
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { readCheckout } from '../../harness/cache/sources.ts';
import { readStore, writeStore } from '../../harness/cache/store.ts';
import { root } from '../../harness/checkout.ts';
import { say } from '../../harness/suite/case.ts';
import { countsLine, none, sum, type Counts } from '../../harness/suite/counts.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import { runJest } from '../../harness/suite/jest.ts';
import { countFile, describeFile } from './report.ts';

const { files, withImports, hashFiles } = readCheckout();
const hashOfAll = hashFiles(files);
const hashOfRecordings = hashFiles(files.filter((file) => file.startsWith('test/recordings/')));

/** Code that knows the path of the checkout may read any of its files, unless it only names a recording. */
const readers = new Set(
  files.filter(
    (file) =>
      /^(test|scripts|packaging)\/.*\.ts$/.test(file) &&
      /import\.meta(?!.*recordings)|process\.cwd|globSync/.test(readFileSync(join(root, file), 'utf8')),
  ),
);

function hashTest(file: string): string {
  const sources = withImports([file, 'jest.config.js', 'scripts/jest-transform.cjs', 'package-lock.json']);
  return file + (sources.some((source) => readers.has(source)) ? hashOfAll : hashFiles(sources) + hashOfRecordings);
}

// Tests skip themselves without these programs, and the gate accepts no skipped test.
if (process.getuid?.() === 0)
  installPackages({ nftables: '/usr/sbin/nft', iproute2: '/bin/ip', postgresql: '/usr/lib/postgresql' });

const known = process.argv.includes('--cached') ? readStore<Counts>('unit-files') : new Map<string, Counts>();
const tests = files.filter((file) => file.endsWith('.test.ts')).map((file) => ({ file, hash: hashTest(file) }));
const { code, reports } = runJest(tests.filter(({ hash }) => !known.has(hash)).map(({ file }) => file));
const fresh = new Map(reports.map((report) => [relative(root, report.name), countFile(report)]));
const results = tests.map(
  ({ file, hash }) => [hash, fresh.get(file) ?? known.get(hash) ?? { ...none, failed: 1 }] as const,
);

writeStore(
  'unit-files',
  results.filter(([, { failed, skipped }]) => failed + skipped === 0),
);
reports.flatMap(describeFile).forEach(say);
if (reports.length < tests.length)
  say(`${tests.length - reports.length} files have passed before with the same sources`);
say(countsLine(sum(results.map(([, counts]) => counts))));
process.exitCode = code;
