import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { buildHealthAnswer, type HealthCheckResult } from '../../../../status/serve/answer.ts';
import { parseHealthRequest, type HealthRequest } from '../../../../status/serve/paths.ts';
import { readHealthState } from '../../../../lib/postgres/server/health-state.ts';
import { findingWith, primaryState, regionRecord, standbyState } from './states.ts';
import { OperationalError } from '../../../../lib/host/processes/exec.ts';

const question = (url: string): HealthRequest => {
  const read = parseHealthRequest(url);
  if ('status' in read) throw new Error(`${url}: ${read.status}`);
  return read;
};
const hung = { code: 'SERVER_SILENT', says: 'the session has not answered for 0.8 s' } as const;
const recordOn = (node: string, maintenance: boolean) => ({ at: 0, region: { ...regionRecord, node, maintenance } });

describe('the answer', () => {
  const cases: readonly { url: string; of: string; found: HealthCheckResult; status: number; body: object }[] = [
    {
      url: '/primary',
      of: 'a primary',
      found: findingWith(primaryState),
      status: 200,
      body: { ok: true, role: 'primary', writable: true, gate: 'open' },
    },
    { url: '/', of: 'a primary', found: findingWith(primaryState), status: 200, body: { ok: true } },
    {
      url: '/primary',
      of: 'a standby',
      found: findingWith(standbyState),
      status: 503,
      body: { reason: 'OTHER_ROLE', role: 'replica', writable: false },
    },
    {
      url: '/primary',
      of: 'a primary that may not write',
      found: findingWith({ ...primaryState, mayWrite: false }),
      status: 503,
      body: { reason: 'PRIMARY_READ_ONLY', writable: false },
    },
    {
      url: '/primary',
      of: 'a primary that has not written',
      found: findingWith(primaryState, { written: false }),
      status: 503,
      body: { reason: 'COMMIT_FAILS' },
    },
    {
      url: '/primary',
      of: 'a primary behind a closed gate',
      found: findingWith(primaryState, { gateOpen: false }),
      status: 503,
      body: { reason: 'GATE_CLOSED', writable: true, gate: 'closed' },
    },
    {
      url: '/primary',
      of: 'a primary that hangs in a write',
      found: findingWith(primaryState, { written: false, failure: hung }),
      status: 503,
      body: { reason: 'SERVER_SILENT', writable: false },
    },
    {
      url: '/primary',
      of: 'a standby that was promoted in a pause',
      found: findingWith(primaryState, { record: recordOn('db2', true) }),
      status: 503,
      body: { reason: 'PROMOTED_BY_HAND', writable: true },
    },
    {
      url: '/primary',
      of: 'the primary in a pause',
      found: findingWith(primaryState, { record: recordOn('db1', true) }),
      status: 200,
      body: { ok: true },
    },
    {
      url: '/primary',
      of: 'a primary whose record is older than its promotion',
      found: findingWith(primaryState, { record: recordOn('db2', false) }),
      status: 200,
      body: { ok: true },
    },
    {
      url: '/health',
      of: 'a standby',
      found: findingWith(standbyState),
      status: 200,
      body: { role: 'replica', lag: { bytes: 2048, seconds: 3.5 } },
    },
    {
      url: '/health',
      of: 'no server',
      found: findingWith(undefined, { failure: { code: 'NOT_RUNNING', says: 'no' } }),
      status: 503,
      body: { reason: 'NOT_RUNNING', role: 'unknown' },
    },
    {
      url: '/health',
      of: 'a primary behind a closed gate',
      found: findingWith(primaryState, { gateOpen: false }),
      status: 200,
      body: { gate: 'closed' },
    },
    { url: '/standby', of: 'a standby', found: findingWith(standbyState), status: 200, body: { ok: true } },
    { url: '/standby', of: 'a primary', found: findingWith(primaryState), status: 503, body: { reason: 'OTHER_ROLE' } },
    { url: '/standby?lag=2048', of: 'a standby', found: findingWith(standbyState), status: 200, body: { ok: true } },
    {
      url: '/standby?lag=2047',
      of: 'a standby',
      found: findingWith(standbyState),
      status: 503,
      body: { reason: 'STANDBY_LAGGING', says: 'the standby is 2048 bytes behind, more than 2047' },
    },
    {
      url: '/standby?lag=3s',
      of: 'a standby',
      found: findingWith(standbyState),
      status: 503,
      body: { reason: 'STANDBY_LAGGING', says: 'the standby is 3.5 seconds behind, more than 3' },
    },
    {
      url: '/standby?lag=1GB',
      of: 'a standby that does not stream',
      found: findingWith({ ...standbyState, lagBytes: undefined }),
      status: 503,
      body: { reason: 'STANDBY_DISCONNECTED' },
    },
    { url: '/read-only', of: 'a primary', found: findingWith(primaryState), status: 200, body: { ok: true } },
    {
      url: '/read-only?lag=1',
      of: 'a standby',
      found: findingWith(standbyState),
      status: 503,
      body: { reason: 'STANDBY_LAGGING' },
    },
    {
      url: '/read-only',
      of: 'a primary behind a closed gate',
      found: findingWith(primaryState, { gateOpen: false }),
      status: 503,
      body: { reason: 'GATE_CLOSED' },
    },
    {
      url: '/readiness',
      of: 'a standby',
      found: findingWith(standbyState),
      status: 200,
      body: { replication_state: 'streaming' },
    },
    {
      url: '/readiness?lag=100',
      of: 'a standby',
      found: findingWith(standbyState),
      status: 503,
      body: { reason: 'STANDBY_LAGGING' },
    },
    {
      url: '/readiness?lag=100&mode=write',
      of: 'a standby',
      found: findingWith(standbyState),
      status: 200,
      body: { ok: true },
    },
    {
      url: '/readiness',
      of: 'a standby that does not stream',
      found: findingWith({ ...standbyState, lagBytes: undefined }),
      status: 503,
      body: { reason: 'STANDBY_DISCONNECTED' },
    },
    {
      url: '/replica?tag_zone=a',
      of: 'a standby',
      found: findingWith(standbyState),
      status: 503,
      body: { reason: 'BAD_REQUEST' },
    },
    {
      url: '/standby-leader',
      of: 'a standby',
      found: findingWith(standbyState),
      status: 503,
      body: { reason: 'OTHER_ROLE' },
    },
    {
      url: '/liveness',
      of: 'no server',
      found: findingWith(undefined, { failure: { code: 'NOT_RUNNING', says: 'no' } }),
      status: 200,
      body: { ok: true },
    },
    {
      url: '/patroni',
      of: 'no server',
      found: findingWith(undefined, { failure: { code: 'NOT_RUNNING', says: 'no' } }),
      status: 200,
      body: { state: 'stopped' },
    },
  ];
  it.each(cases)('of $of to $url is $status', ({ url, found, status, body }) => {
    expect(buildHealthAnswer(question(url), found)).toMatchObject({ status, body });
  });

  it('is never 200 for a primary unless every proof is there', async () => {
    const states = fc.constantFrom(undefined, primaryState, standbyState, { ...primaryState, mayWrite: false });
    const all = fc.record({
      state: states,
      failure: fc.constantFrom(undefined, hung),
      written: fc.boolean(),
      gateOpen: fc.boolean(),
    });
    await fc.assert(
      fc.property(all, (found) => {
        const proven = found.state === primaryState && found.failure === undefined && found.written && found.gateOpen;
        expect(buildHealthAnswer(question('/primary'), found).status).toBe(proven ? 200 : 503);
      }),
    );
  });
});

const recorded = {
  waits: 0,
  connections: 5,
  max_connections: 97,
  slot_limit: '4GB',
  in_recovery: true,
  may_write: false,
  lag_bytes: 7,
  lag_seconds: null,
  missing_bytes: 0,
  version: 150018,
  started: '2026-12-24 12:27:50.853317+00:00',
  system: '7722846254789245594',
  timeline: 1,
  restart_pending: false,
  written: null,
  received: 50398408,
  replayed: 50398401,
  replayed_at: null,
  replay_paused: false,
  standbys: '[["postgres", "db3", null, "streaming", "async", 0, 0, 0, 0.1]]',
  slots: '[["db3", true, false, 0, null]]',
  archive: '[3, 0, 1797622200.5, null]',
};

it('the server’s row is read, or it is no answer', () => {
  expect(readHealthState(recorded)).toMatchObject({
    inRecovery: true,
    mayWrite: false,
    lagBytes: 7,
    lagSeconds: undefined,
    standbys: [{ user: 'postgres', name: 'db3', address: null, priority: 0, lagSeconds: 0.1 }],
  });
  expect(() => readHealthState({ ...recorded, in_recovery: 't' })).toThrow('"t" for in_recovery');
  expect(() => readHealthState(undefined)).toThrow('no row');
});

it('any value in a column is read, or refused with an operational error', async () => {
  const isHandled = (column: string, value: unknown): boolean => {
    try {
      return 'inRecovery' in readHealthState({ ...recorded, [column]: value });
    } catch (error) {
      return error instanceof OperationalError;
    }
  };
  await fc.assert(fc.property(fc.constantFrom(...Object.keys(recorded)), fc.anything(), isHandled));
});

it('the answer has the fields of Patroni’s documentation', () => {
  expect(buildHealthAnswer(question('/patroni'), findingWith(primaryState)).body).toMatchObject({
    state: 'running',
    role: 'primary',
    server_version: 150014,
    timeline: 3,
    xlog: { location: 50_398_408 },
    replication: [
      {
        usename: 'replicator',
        application_name: 'db2',
        client_addr: '10.0.0.12',
        state: 'streaming',
        sync_state: 'sync',
        sync_priority: 1,
      },
    ],
  });
  expect(buildHealthAnswer(question('/patroni'), findingWith(standbyState)).body).toMatchObject({
    role: 'replica',
    replication_state: 'streaming',
    xlog: { received_location: 50_398_360, replayed_location: 50_396_360, paused: false },
  });
});
