// Programs that were written against a release keep working: every recorded fact holds, and every fact is recorded.
import { root } from '../../harness/checkout.ts';
import { say } from '../../harness/suite/case.ts';
import { countsLine, countVerdicts } from '../../harness/suite/counts.ts';
import { findBrokenFacts, findNewFacts } from './facts.ts';
import { findUnlistedPrinters } from './json/values.ts';
import { readExceptions, readRecordings } from './recordings.ts';
import { readSources } from './sources.ts';
import { deriveFacts } from './surface.ts';

function expectNone(problem: string, facts: readonly string[]): 'passed' | 'failed' {
  if (facts.length === 0) return 'passed';
  say([`FAIL ${problem}`, ...facts].join('\n     '));
  return 'failed';
}

const sources = readSources(root);
const current = await deriveFacts(root, sources);
const recordings = readRecordings();
const recorded = [...recordings.values()].flat();
const broken = new Set(findBrokenFacts(recorded, current));
const exceptions = new Set(readExceptions());
const breaks = broken.difference(exceptions);

const counts = countVerdicts([
  ...recordings.entries().map(([release, facts]) =>
    expectNone(
      `gone or changed since ${release}.facts`,
      facts.filter((fact) => breaks.has(fact)),
    ),
  ),
  expectNone('not recorded; run: npm run contract', findNewFacts(recorded, current)),
  expectNone('prints JSON, and is missing in json/outputs.ts', findUnlistedPrinters(sources)),
  expectNone('needless in exceptions.txt', [...exceptions.difference(broken)]),
]);
say(countsLine(counts));
process.exitCode = counts.failed === 0 ? 0 : 1;
