// Finds words and long sentences that readers stumble over, in every file of the project: comments, messages, help,
// pages.
//   scripts/with-node test/suites/wording/run.ts [PATH ...]      (paths as git knows them; all files without)
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { findRunReports } from './run-reports.ts';
import { findLongSentences, maxWords } from './sentences.ts';
import { findTerms } from './terms.ts';

/** The list itself, the output of other programs and of earlier releases, and the sentences of the OCF API. */
const ignored =
  /^(test\/((suites\/wording|recordings|unit\/wording)\/|suites\/conformance\/sentences\.ts$)|bootstrap\/defaults\/texts-|LICENSE|package-lock\.json)/;
const written = /\.(ts|md|sh|cjs|js|json|yaml|yml)$|^scripts\/[\w-]+$/;

const paths = process.argv.slice(2);
const listed = execFileSync('git', ['ls-files', '--', ...paths], { encoding: 'utf8', maxBuffer: 16 * 1024 * 1024 });
const files = listed.split('\n').filter((file) => written.test(file) && !ignored.test(file));

function listProblems(file: string): readonly string[] {
  const text = readFileSync(file, 'utf8');
  return [
    ...findTerms(text, file).map(({ line, found, instead }) => `${file}:${line}: "${found}": write ${instead}`),
    ...findRunReports(text, file).map(({ line, found, remedy }) => `${file}:${line}: "${found}": ${remedy}`),
    ...findLongSentences(text, file).map(
      (long) => `${file}:${long.line}: "${long.text} …": write at most ${maxWords} words`,
    ),
  ];
}

const problems = files.flatMap(listProblems);
const hasPassed = files.length > 0 && problems.length === 0;
console.log([...problems, hasPassed ? 'Tests: 1 passed, 0 failed' : 'Tests: 0 passed, 1 failed'].join('\n'));
process.exitCode = hasPassed ? 0 : 1;
