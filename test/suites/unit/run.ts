// The unit tests. With --cached, Jest does not run a file again that has passed with the same sources.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { readCheckout } from '../../harness/cache/sources.ts';
import { readStore, writeStore } from '../../harness/cache/store.ts';
import { root } from '../../harness/checkout.ts';
import { say } from '../../harness/suite/case.ts';
import { countsLine, none, sum, type Counts } from '../../harness/suite/counts.ts';
import { countFile, describeFile, type FileReport } from './report.ts';

const { files, withImports, hashFiles } = readCheckout();
const hashOfAll = hashFiles(files);

/** Code that knows the path of the checkout may read any of its files. */
const readers = new Set(
  files.filter(
    (file) =>
      /^(test|scripts|packaging)\/.*\.ts$/.test(file) &&
      /import\.meta|process\.cwd|globSync/.test(readFileSync(join(root, file), 'utf8')),
  ),
);

function hashTest(file: string): string {
  const sources = withImports([file, 'jest.config.js', 'scripts/jest-transform.cjs', 'package-lock.json']);
  return file + (sources.some((source) => readers.has(source)) ? hashOfAll : hashFiles(sources));
}

function runJest(tests: readonly string[]): readonly FileReport[] {
  if (tests.length === 0) return [];
  const folder = mkdtempSync(join(tmpdir(), 'cfha-jest-'));
  const report = join(folder, 'report.json');
  const jest = ['--experimental-vm-modules', '--no-warnings', 'node_modules/jest/bin/jest.js'];
  const args = [...jest, '--json', `--outputFile=${report}`, '--runTestsByPath', ...tests];
  try {
    const { status, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8', maxBuffer: Infinity });
    if (!existsSync(report)) throw new Error(`jest wrote no report:\n${stderr}`);
    process.exitCode = status ?? 1;
    return (JSON.parse(readFileSync(report, 'utf8')) as { testResults: FileReport[] }).testResults;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const known = process.argv.includes('--cached') ? readStore<Counts>('unit-files') : new Map<string, Counts>();
const tests = files.filter((file) => file.endsWith('.test.ts')).map((file) => ({ file, hash: hashTest(file) }));
const reports = runJest(tests.filter(({ hash }) => !known.has(hash)).map(({ file }) => file));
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
