import { describe, expect, it } from '@jest/globals';
import { parseCorosyncConf } from '../../../../lib/pacemaker/corosync/conf.ts';
import { findResetWarnings } from '../../../../status/judge/nodes/address-protection.ts';
import { createLedger, type Client } from '../../../../watcher/act/connections/ledger.ts';
import { resetConnections } from '../../../../watcher/act/connections/reset.ts';
import { selectPort } from '../../../../watcher/act/connections/task.ts';
import { createArrivalTest, parseClients } from '../../../../watcher/act/connections/tcp-table.ts';
import { aRegion, aView } from '../../operate/roles/pretend-view.ts';

const endpoint = { address: '10.0.0.100', port: 5432 };

it('records the connections to the endpoint whose client knows of no end', () => {
  const table = `
   0: 6400000A:1538 00000000:0000 0A 0
   1: 6400000A:1538 0900000A:0001 01 0
   2: 6400000A:1538 0900000A:0002 04 0
   3: 6400000A:1538 0900000A:0003 06 0
   4: 6400000A:0016 0900000A:0004 01 0
   5: 0B00000A:1538 0900000A:0005 01 0
   6: 0B00000A:0006 6400000A:1538 01 0`;
  expect(parseClients(table, endpoint, 'ipv4').join(' ')).toBe('10.0.0.9,1 10.0.0.9,2');
});

it.each([
  ['nothing happens', ['1 1 a 99'], [false]],
  ['a health check has come and gone', ['2 1 a 1', '2 1 a 2'], [false, false]],
  ['a connection stays', ['2 2 a 1', '2 2 a 2'], [true, false]],
  ['a connection replaces another', ['2 1 b 1'], [true]],
  ['its process starts late', ['2 1 a 1', '2 1 b 2'], [false, true]],
  ['its process never starts', ['2 1 a 1', '2 1 a 30'], [false, true]],
])('decides on a reading of the table if %s', (_, states, expected) => {
  let [accepted, established, process, seconds] = ['1', '1', 'a', '0'];
  const hasArrivals = createArrivalTest({
    readCounters: () => ({ accepted, established }),
    listProcesses: () => [process],
    readClockMs: () => 1000 * Number(seconds),
  });
  expect(hasArrivals()).toBe(true);
  const look = (state: string) => {
    [accepted = '', established = '', process = '', seconds = ''] = state.split(' ');
    return hasArrivals();
  };
  expect(states.map(look)).toEqual(expected);
});

describe('a reset', () => {
  const [orphan, live]: [Client, Client] = [
    ['10.0.0.9', 1],
    ['10.0.0.9', 2],
  ];

  it.each([
    ['spares a live connection, and closes the list', { isGranted: true, stayMs: 1e6 }, [[orphan], 0]],
    ['leaves the list open if the address moves on', { isGranted: true, stayMs: 3000 }, [[orphan], 1]],
    ['does nothing with a copy of the address', { isGranted: false, stayMs: 1e6 }, [[], 1]],
  ])('%s', async (_, { isGranted, stayMs }, expected) => {
    const [ledger, tickled] = [createLedger(() => undefined), new Set<Client>()];
    let nowMs = 0;
    ledger.put({ ...endpoint, id: 'a', version: 0, clients: [orphan, live] });
    await resetConnections(endpoint, ledger.listOpen(), {
      ledger,
      log: () => undefined,
      pause: (ms) => Promise.resolve((nowMs += ms) < stayMs),
      isGranted: () => Promise.resolve(isGranted),
      readLive: () => [live],
      tickle: (clients) => Promise.resolve(clients.map((one) => tickled.add(one))),
    });
    expect([[...tickled], ledger.listOpen().length]).toEqual(expected);
  });
});

it.each([
  ['transport: knet', 5404],
  ['transport: udp', 5412],
  ['interface {\nmcastport: 5404\n}', 5412],
])('leaves Corosync its ports with %j', (text, port) => {
  expect(selectPort(parseCorosyncConf(`totem {\n${text}\n}`))).toBe(port);
});

it.each([
  [{}, []],
  [{ reset: { value: { port: 5404, silent: [] } } }, ['the watcher of db2 does not answer db1']],
  [{ reset: { failure: 'no key' } }, ['on db2, no key']],
])('judges a silent peer that publishes %j', (db2, causes) => {
  const measurements = { db1: { reset: { value: { port: 5404, silent: ['db2'] } } }, db2 };
  expect(findResetWarnings(aRegion(aView(), { measurements })).map(({ says }) => says.split(': ')[1])).toEqual(causes);
});
