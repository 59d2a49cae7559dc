import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, it } from '@jest/globals';
import { useThisHost } from '../../../../lib/host/connections.ts';
import { callNode } from '../../../../lib/host/hosts.ts';
import { listDistanceFindings } from '../../../../sites/bootstrap/distance/findings.ts';
import { roundTripsCall } from '../../../../sites/bootstrap/distance/measurement.ts';
import { aPairContext, aSitesFile } from './pretend-pair.ts';

/** `places`: the round trips from db1 and from db2 to each witness. */
function find(between: number | undefined, places: readonly (readonly [number, number])[], interval = 1) {
  const hosts = places.map((_, n) => `10.77.0.2${n}`);
  const witnesses = hosts.length === 0 ? undefined : { ...aSitesFile.witnesses, hosts };
  const { keys } = aPairContext({ witnesses, failover: { failures: 2, interval } });
  const trips = ['db1', 'db2'].flatMap((from, site) => hosts.map((to, n) => ({ from, to, ms: places[n]?.[site] })));
  return listDistanceFindings(keys, [{ from: 'db1', to: 'db2', ms: between }, ...trips]);
}

const third = [100, 100] as const;
const withFirst = [0, 200] as const;

it('the fastest timing allows 200 ms', () => {
  expect(find(200, [withFirst, third, [200, 1]])).toEqual([]);
});

it.each<[string, number, Parameters<typeof find>[1], number]>([
  ['a site', 280, [third], 2],
  ['a witness', 20, [[340, 340]], 3],
  ['a site without witnesses', 400, [], 2],
])('a timing that is too fast for %s is refused, with one that works', (_, between, places, interval) => {
  expect(find(between, places)).toMatchObject([
    { code: 'ROUND_TRIP_TOO_LONG', timing: `failover: { failures: 2, interval: ${interval} }` },
  ]);
  expect(find(between, places, interval)).toEqual([]);
});

it('no timing is named if none works', () => {
  expect(find(600, [third])).toMatchObject([{ code: 'ROUND_TRIP_TOO_LONG', timing: '' }]);
});

it.each([[[withFirst]], [[withFirst, withFirst, third]], [[withFirst, withFirst, third, third, third]]])(
  'a takeover would lack the witnesses of %j',
  (places) => {
    expect(find(200, places)).toMatchObject([{ code: 'WITNESSES_WITH_SITE', host: 'db1' }]);
  },
);

it('nothing is concluded from one network, or from a host that does not answer', () => {
  expect(find(1, [[0, 1]])).toEqual([]);
  expect(find(undefined, [])).toMatchObject([{ code: 'ROUND_TRIP_UNKNOWN' }]);
});

it('an open and a closed port both show the round trip', async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const request = { addresses: ['127.0.0.1'], ports: [(server.address() as AddressInfo).port] };
  const measure = async () => (await callNode(useThisHost('db1'), { on: 'db1' }, roundTripsCall, request))[0];
  expect(await measure().finally(() => server.close())).toBeLessThan(100);
  expect(await measure()).toBeLessThan(100);
}, 30_000);
