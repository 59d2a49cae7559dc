import { describe, expect, it } from '@jest/globals';
import { measureStandbyLags } from '../../../../status/collect/server/standby-lags.ts';
import type { StatusFacts } from '../../../../status/facts/facts.ts';
import { findOptionProblem } from '../../../../status/present/check/command.ts';
import { formatAllResults, formatCheckResult, judgeMeasurement } from '../../../../status/present/check/result.ts';
import { services, type Service, type ServiceName } from '../../../../status/present/check/services.ts';
import { isExceeded, parseThreshold } from '../../../../status/present/check/threshold.ts';
import type { View } from '../../../../lib/pacemaker/cib/region-view.ts';
import { aNodeView, aView, primary, standby } from '../../operate/roles/pretend-view.ts';
import { buildRegionState } from '../../../../status/report/region-state.ts';
import { primaryState } from '../serve/states.ts';

const now = new Date(1_764_050_012_000);
const lags = [{ node: 'db2', bytes: 33_554_432, seconds: 1.25 }];

const local = { ...primaryState, archive: { ...primaryState.archive, isOn: true, waitingFiles: 3 } } as const;

function check(name: ServiceName, changes: Partial<View> = {}, more: Partial<StatusFacts> = {}) {
  const view = aView(changes);
  const facts = { local: undefined, fencing: [], lags, now, ...more };
  const service: Service = services[name];
  const read = (text: string | undefined) => (text === undefined ? undefined : parseThreshold(text));
  const limits = { warning: read(service.warning), critical: read(service.critical) };
  const measurement = services[name].measure(buildRegionState(view, facts));
  return formatCheckResult(judgeMeasurement(name, measurement, limits)).trim();
}

it('the lags on the primary are those of standbys, not of subscribers and backups', async () => {
  const changes = [
    { name: 'feed_dc1' },
    { name: 'db1', missingBytes: null },
    { state: 'startup', missingBytes: 9 },
    {},
  ];
  const standbys = local.standbys.flatMap((sender) => changes.map((change) => ({ ...sender, ...change })));
  expect(await measureStandbyLags(aView(), { ...local, standbys }, undefined)).toEqual([
    { node: 'db2', bytes: 0, seconds: 0.002 },
  ]);
});

describe('thresholds', () => {
  it.each([
    ['10', 10, 11],
    ['10:', 10, 9],
    ['~:10', -5, 11],
    ['10:20', 15, 21],
    ['@10:20', 21, 15],
    ['16MB', 16_777_216, 16_777_217],
    ['80%', 80, 81],
  ])('%s permits %d, and not %d', (text, good, bad) => {
    const threshold = parseThreshold(text);
    expect([isExceeded(threshold, good), isExceeded(threshold, bad)]).toEqual([false, true]);
  });

  it.each(['', ':', 'many', '20:10', '5 MB%', '@'])('"%s" is none', (text) =>
    expect(parseThreshold(text)).toBeUndefined(),
  );
});

describe('a service', () => {
  const lost = { nodes: [primary('db1'), aNodeView('db2', { online: false, role: undefined })] };
  const three = { nodes: [primary('db1'), standby('db2'), standby('db3')] };
  const cases: readonly (readonly [string, string, RegExp])[] = [
    ['writable', check('writable'), /^WRITABLE OK - yes, at 10\.77\.0\.100 \(db1\) \| writable=1;;$/],
    ['writable without a primary', check('writable', { nodes: [standby('db2')] }), /^WRITABLE CRITICAL/],
    ['failover', check('failover'), /^FAILOVER OK - yes: db2 streams/],
    [
      'failover without a standby',
      check('failover', lost),
      /^FAILOVER WARNING - .*db2 is not in the cluster \| problems=1;;$/,
    ],
    [
      'lag',
      check('lag'),
      /^LAG WARNING - db2 is 32 MB behind \| lag=33554432B;16777216;268435456 db2_lag=33554432B;; db2_delay=1\.25s;;$/,
    ],
    ['lag of no standby', check('lag', lost, { lags: [] }), /^LAG CRITICAL - no standby streams/],
    [
      'lag of three nodes, one of which does not stream',
      check('lag', three, { local }),
      /^LAG CRITICAL - not streaming: db3; db2 is 32 MB behind/,
    ],
    [
      'lag of three nodes, one of which does not answer',
      check('lag', three),
      /^LAG UNKNOWN - lag unknown for db3; db2 is 32 MB behind/,
    ],
    [
      'lag without a node in standby',
      check('lag', { nodes: [primary('db1'), standby('db2'), standby('db3', { standby: true })] }, { local }),
      /^LAG WARNING - db2/,
    ],
    ['sync', check('sync', { parameters: { rep_mode: 'sync' } }), /^SYNC CRITICAL/],
    [
      'sync with too few standbys',
      check('sync', {
        parameters: { rep_mode: 'sync', synchronous_standbys: '2' },
        nodes: [
          primary('db1'),
          standby('db2', { attributes: { 'pg-data-status': 'STREAMING|QUORUM' } }),
          standby('db3'),
        ],
      }),
      /^SYNC WARNING - synchronous: db2; synchronous_standbys is 2/,
    ],
    ['sync in asynchronous mode', check('sync'), /^SYNC OK/],
    ['fencing', check('fencing'), /^FENCING OK/],
    ['fencing that is off', check('fencing', { stonith: false }), /^FENCING CRITICAL/],
    [
      'failures',
      check('failures', { nodes: [primary('db1'), standby('db2', { failures: 2 })] }),
      /^FAILURES WARNING - failures on db2.*failures=2;0;/,
    ],
    [
      'connections',
      check('connections', {}, { local }),
      /^CONNECTIONS WARNING - 90 of 97 connections are in use \| used=92\.784%;80;95/,
    ],
    ['archive', check('archive', {}, { local }), /^ARCHIVE OK - 3 WAL files wait/],
    [
      'archive that fails',
      check('archive', {}, { local: { ...local, archive: { ...local.archive, stalledSeconds: 400 } } }),
      /^ARCHIVE CRITICAL/,
    ],
    [
      'archive without a count',
      check('archive', {}, { local: { ...local, archive: { ...local.archive, waitingFiles: undefined } } }),
      /^ARCHIVE UNKNOWN/,
    ],
    ['certificate that was not read', check('certificate', {}, { local }), /^CERTIFICATE UNKNOWN/],
    ['certificate without TLS', check('certificate', {}, { local, certificateExpiry: null }), /^CERTIFICATE OK/],
    ['certificate without a server', check('certificate'), /^CERTIFICATE UNKNOWN/],
  ];
  it.each(cases)('%s', (_, text, expected) => expect(text).toMatch(expected));
});

describe('cfha check', () => {
  it('reports the worst service first, with all figures', () => {
    const good = judgeMeasurement(
      'a',
      { state: 'ok', says: 'well', figures: [{ name: 'x', value: 1, unit: '' }] },
      { warning: undefined, critical: undefined },
    );
    const bad = { ...good, name: 'b', state: 'critical' as const, says: 'bad|worse' };
    expect(formatAllResults([good, bad])).toBe(
      'CFHA CRITICAL - not OK: b | a_x=1;; b_x=1;;\nA OK - well\nB CRITICAL - bad worse\n',
    );
  });

  it('explains what is wrong with a call', () => {
    const call = { name: undefined, warning: undefined, critical: undefined, resource: undefined };
    expect(findOptionProblem({ ...call, name: 'lga' })).toContain('the nearest one is lag');
    expect(findOptionProblem({ ...call, name: 'lag', warning: 'much' })).toContain('much is not a valid threshold');
    expect(findOptionProblem({ ...call, critical: '5' })).toContain('need the name of a service');
    expect(findOptionProblem({ ...call, name: 'lag', warning: '1MB' })).toBeUndefined();
  });
});
