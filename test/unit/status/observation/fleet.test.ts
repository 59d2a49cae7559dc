import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, it } from '@jest/globals';
import type { HealthCheckResult } from '../../../../status/serve/answer.ts';
import { buildNodeStatusBody } from '../../../../status/serve/node-status.ts';
import { sendRequest } from '../../../../lib/host/network/http.ts';
import { combineStatus, nodeStatusSchema } from '../../../../status/present/remote/endpoint-status.ts';
import { createEndpointRegion } from '../../../../status/present/remote/fleet.ts';
import { findingWith, primaryState, standbyState } from '../serve/states.ts';
import { formatStatus } from '../../../../status/present/status-text.ts';

const [primary, standby] = [findingWith(primaryState), findingWith(standbyState)];
const hung = findingWith(undefined, { failure: { code: 'SERVER_SILENT', says: 'no answer' } });
const answer = (finding: HealthCheckResult, n: number) =>
  nodeStatusSchema.parse(buildNodeStatusBody(finding, `db${n + 1}`));

describe('the status from endpoints', () => {
  const failing = findingWith({ ...primaryState, archive: { archived: 0, failed: 1, archivedAt: null, failedAt: 1 } });
  it.each<[string, readonly HealthCheckResult[], number]>([
    ['a primary and a standby', [primary, standby], 0],
    ['no standby', [primary], 3],
    ['a standby that hangs', [primary, hung], 3],
    ['an archive that fails', [failing, standby], 3],
    ['two primaries', [primary, primary, standby], 3],
    ['a closed gate', [{ ...primary, gateOpen: false }, standby], 4],
  ])('of a pair with %s', (_, findings, code) => expect(combineStatus(findings.map(answer), []).code).toBe(code));

  it.each([
    ['no sign of life', { unreachable: true }, 4],
    ['a refusal', {}, 3],
  ] as const)('does not trust a healthy record if the primary’s endpoint has: %s', (problem, more, code) => {
    const region = combineStatus([primary, standby].map(answer), []);
    expect(combineStatus([{ ...answer(standby, 1), region }], [{ host: 'db1', problem, ...more }]).code).toBe(code);
  });

  it.each([
    ['is stopped', { failure: 'refused' }, true, ['READER_UNFIT']],
    ['does not stream', { lag_bytes: null }, false, ['READER_UNFIT']],
    ['waits for its delay', { lag_bytes: null }, true, []],
  ])('promises a failover although a reader %s', (_, fault, isOnTime, codes) => {
    const healthy = [primary, standby, standby].map(answer);
    const record = combineStatus(healthy, []);
    const nodes = record.nodes.map((one, n) => (n < 2 ? one : { ...one, reader: true, replay_on_time: isOnTime }));
    const answers = healthy.map((one, n) =>
      n < 2 ? { ...one, region: { ...record, nodes } } : { ...one, server: { ...one.server, ...fault } },
    );
    const { problems, warnings } = combineStatus(answers, []);
    expect([problems, warnings.map(({ code }) => code)]).toEqual([[], codes]);
  });

  it('takes a slow endpoint of the primary for no outage', () => {
    const region = combineStatus([primary, standby].map(answer), []);
    const status = combineStatus([{ ...answer(standby, 1), region }], [{ host: 'db1', problem: 'slow', slow: true }]);
    expect(status.code).toBe(3);
    expect(formatStatus(status)).toMatch(/^Writable: +unknown[^]*on db1 is slow/);
  });

  it('does not repeat the "yes" of an outdated record', () => {
    const region = { ...combineStatus([primary, standby].map(answer), []), write: 'yes', failover: ['yes'] };
    expect(JSON.stringify(combineStatus([{ ...answer(hung, 0), region }], []))).not.toContain('"yes"');
    const withSilentStandby = combineStatus([{ ...answer(primary, 0), region }], [{ host: 'db2', problem: 'refused' }]);
    expect(formatStatus(withSilentStandby)).toMatch(/^Failover works: +unsure/m);
    expect(formatStatus(combineStatus([primary, hung].map(answer), []))).toMatch(/^Failover works: +no: /m);
  });
});

async function withServer<T>(listener: RequestListener, work: (host: string) => Promise<T>): Promise<T> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return work(`127.0.0.1:${(server.address() as AddressInfo).port}`).finally(() =>
    server.close().closeAllConnections(),
  );
}

it.each<[string, RequestListener]>([
  ['never ends', (_, response) => response.write('{')],
  ['sends megabytes', (_, response) => response.end(' '.repeat(5e6))],
  ['redirects', (_, response) => response.writeHead(302, { location: '/' }).end()],
  ['sends another form', (_, response) => response.end('{"node":1}')],
])('a hostile endpoint that %s counts as silent', async (_, listener) =>
  expect(await withServer(listener, (host) => createEndpointRegion('dc1', [host]).query(true))).toMatchObject({
    code: 1,
  }),
);

it('an event is posted as JSON', async () => {
  const echo: RequestListener = (request, response) =>
    void text(request).then((body) => response.end([request.method, request.headers['content-type'], body].join()));
  expect(await withServer(echo, (host) => sendRequest(`http://${host}`, { json: '{}', timeoutMs: 60_000 }))).toEqual({
    text: 'POST,application/json,{}',
  });
});

it.each(['db1/x', 'ftp://db1', 'db1:99999', ''])('the host "%s" is refused', (host) =>
  expect(() => createEndpointRegion('dc1', [host])).toThrow('is not a host such as'),
);
