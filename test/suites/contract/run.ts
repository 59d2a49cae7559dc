// The JSON that cfha prints, serves or stores has the keys of the snapshot, so each change of a key shows in a diff.
import { readFileSync } from 'node:fs';
import { say } from '../../harness/suite/case.ts';
import { countsLine, countVerdicts } from '../../harness/suite/counts.ts';
import { readSources } from './json/sources.ts';
import { findEmptyOutputs, findUnlistedPrinters, listJsonKeys, snapshotFile } from './json/values.ts';

function expectNone(problem: string, lines: Iterable<string>): 'passed' | 'failed' {
  const found = [...lines];
  if (found.length === 0) return 'passed';
  say([`FAIL ${problem}`, ...found].join('\n     '));
  return 'failed';
}

const sources = readSources();
const current = new Set(listJsonKeys(sources));
const recorded = new Set(readFileSync(snapshotFile, 'utf8').trimEnd().split('\n'));

const counts = countVerdicts([
  expectNone('gone or changed; if that is intended, run: npm run contract', recorded.difference(current)),
  expectNone('not in the snapshot; run: npm run contract', current.difference(recorded)),
  expectNone('prints JSON, and is missing in json/outputs.ts', findUnlistedPrinters(sources)),
  expectNone('is in json/outputs.ts, and has no JSON at that place', findEmptyOutputs(sources)),
]);
say(countsLine(counts));
process.exitCode = counts.failed === 0 ? 0 : 1;
