// The report of `cfha verify` as JUnit XML: each condition and each drill is a test case.
import type { DrillResult } from '../drills/result.ts';
import { hasFailed, type RatedVerdict } from '../../status/judge/severity.ts';
import type { VerificationResult } from '../verification-result.ts';
import { formatElement, escapeMarkup } from '../../lib/markup.ts';
import { describeRemedy } from './static-text.ts';
import { formatDrillResult } from './text.ts';

type TestCase = { readonly xml: string; readonly failed: boolean; readonly skipped: boolean; readonly seconds: number };

function createConditionCase(verdict: RatedVerdict): TestCase {
  const { name, state, findings } = verdict;
  const failed = hasFailed(verdict);
  const skipped = !failed && state !== 'holds';
  const message = findings.map(({ code, says }) => `${code}: ${says}`).join('; ');
  const remedies = findings.map((one) => `remedy: ${describeRemedy(one)}`).join('\n');
  const inner = [];
  if (failed) inner.push(formatElement('failure', { message }, escapeMarkup(remedies)));
  if (skipped) inner.push(formatElement('skipped', { message }));
  const xml = formatElement('testcase', { classname: 'checks', name, time: 0 }, ...inner);
  return { xml, failed, skipped, seconds: 0 };
}

function createDrillCase(result: DrillResult): TestCase {
  const { name, says, verdict, because, played } = result;
  const failed = verdict === 'broken' || verdict === 'not played';
  const seconds = played?.measure.seconds ?? 0;
  const inner = failed
    ? [formatElement('failure', { message: because.join('; ') }, escapeMarkup(formatDrillResult(result)))]
    : verdict === 'refused'
      ? [formatElement('skipped', { message: because.join('; ') })]
      : [formatElement('system-out', {}, escapeMarkup(formatDrillResult(result)))];
  return {
    xml: formatElement('testcase', { classname: 'drills', name: `${name}: ${says}`, time: seconds }, ...inner),
    failed,
    skipped: verdict === 'refused',
    seconds,
  };
}

/**
 * Returns one JUnit test case, which fails if the drills could not start or have left the region or the pair changed.
 * Returns an empty list if only the static checks were requested.
 */
function createUnchangedStateCase({ subject, changed, refused }: VerificationResult): readonly TestCase[] {
  const because = [...(refused === undefined ? [] : [refused]), ...(changed ?? [])];
  if (changed === undefined && refused === undefined) return [];
  const inner =
    because.length > 0
      ? [formatElement('failure', { message: because[0] ?? '' }, escapeMarkup(because.join('\n')))]
      : [];
  const xml = formatElement(
    'testcase',
    { classname: 'drills', name: `the ${subject} is unchanged`, time: 0 },
    ...inner,
  );
  return [{ xml, failed: because.length > 0, skipped: false, seconds: 0 }];
}

function formatSuite(name: string, cases: readonly TestCase[]): string {
  const count = (of: (one: TestCase) => boolean) => cases.filter(of).length;
  const time = cases.reduce((sum, { seconds }) => sum + seconds, 0).toFixed(3);
  const counts = {
    tests: cases.length,
    failures: count(({ failed }) => failed),
    skipped: count(({ skipped }) => skipped),
  };
  return formatElement('testsuite', { name, ...counts, time }, ...cases.map(({ xml }) => `\n  ${xml}`), '\n');
}

export function formatJunitReport(outcome: VerificationResult): string {
  const drills = [...outcome.drills.map(createDrillCase), ...createUnchangedStateCase(outcome)];
  const suites = [
    formatSuite('cfha verify: checks', outcome.verdicts.map(createConditionCase)),
    ...(drills.length > 0 ? [formatSuite('cfha verify: drills', drills)] : []),
  ];
  return `<?xml version="1.0" encoding="UTF-8"?>\n${formatElement('testsuites', { name: 'cfha verify' }, ...suites.map((one) => `\n${one}`), '\n')}\n`;
}
