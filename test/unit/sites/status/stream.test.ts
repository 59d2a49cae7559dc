// What the status says about the stream while a check fails.
import { expect, it } from '@jest/globals';
import type { Facts } from '../../../../sites/rules/facts.ts';
import { judgeSite } from '../pretend-status.ts';
import { combineSiteReports, formatPairReport } from '../../../../sites/status/pair-report.ts';
import { aPrimary, aStandby, refusing, silent } from '../pretend-sites.ts';

function report(facts: Facts, lag?: bigint) {
  const status = judgeSite(facts, { here: undefined, there: undefined, lag, seconds: undefined });
  return { host: status.here.host, status };
}

const [sending, checked] = [report({ ...aPrimary, other: refusing }, 5n), report({ ...aStandby, other: refusing })];
const [cutOff, full] = [report({ ...aStandby, other: silent }), { timeline: undefined, streams: false }];

it.each([
  ['both checks are refused', [sending, checked], /5 bytes +streams$/],
  ['only the primary reports', [sending], /5 bytes +streams$/],
  ['only the standby reports', [checked], /- +streams$/],
  ['the standby cannot connect', [report(aPrimary, 5n), cutOff], /5 bytes +streams$/],
  ['the standby has no free connection', [report(aPrimary, 5n), report({ ...aStandby, ...full })], /streams$/],
  ['no site sees the stream', [cutOff], /its stream is unknown$/],
  ['the primary has no free connection', [report({ ...aPrimary, ...full })], /its stream is unknown$/],
])('does not deny the stream if %s', (_, sites, row) => {
  const text = formatPairReport(combineSiteReports(sites));
  expect(/^db2 .* standby .*$/m.exec(text)?.[0]).toMatch(row);
  expect(text).not.toMatch(/does not stream|no standby streams|since the other site last streamed/);
});

it('believes a standby without a receiver, although the primary still lists it', () => {
  const sites = [report(aPrimary, 5n), report({ ...aStandby, streams: false })];
  expect(formatPairReport(combineSiteReports(sites))).toMatch(/^db2 .* standby .* does not stream$/m);
});

it('does not call a server silent that answers with an error', () =>
  expect(combineSiteReports([checked]).failover).toContain('no: PostgreSQL on db1 runs, but fails the check of db2'));
