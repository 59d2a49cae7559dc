import { describe, expect, it } from '@jest/globals';
import { createUnpacker, deriveKey, packMessage } from '../../../../watcher/act/connections/datagrams.ts';
import { createExchange } from '../../../../watcher/act/connections/exchange.ts';
import { closeList, createLedger, listSchema, type ClientList } from '../../../../watcher/act/connections/ledger.ts';

const list: ClientList = { id: 'a', version: 1, address: '192.0.2.1', port: 5432, clients: [['192.0.2.9', 40_000]] };

describe('datagrams', () => {
  const key = deriveKey(Buffer.from('secret'));

  it('carry a long message in any order, without fragments', () => {
    const message = Array.from({ length: 5000 }, (_, n) => n * 7919);
    const datagrams = packMessage(message, key).toReversed();
    expect(Math.max(...datagrams.map(({ length }) => length))).toBeLessThanOrEqual(1232);
    expect([...datagrams.slice(0, 1), ...datagrams].map(createUnpacker(key)).filter(Boolean)).toEqual([message]);
  });

  it('are ignored if they are empty, cut or of another key', () => {
    const cut = packMessage(list, key).map((one) => one.subarray(0, -1));
    const all = [Buffer.alloc(0), ...cut, ...packMessage(list, deriveKey(Buffer.from('other')))];
    expect(all.map(createUnpacker(key))).toEqual([undefined, undefined, undefined]);
  });
});

it.each(['db1', '192.0.2.9:1\n192.0.2.7', 'fe80::1%eth0'])('a list has no client %j', (host) => {
  expect(listSchema.safeParse({ ...list, clients: [[host, 1]] }).success).toBe(false);
});

describe('the exchange', () => {
  function connect() {
    const deaf = new Set<string>();
    const join = (node: string, peer: string) => {
      const ledger = createLedger(() => undefined);
      const exchange = createExchange(ledger, { node, peers: [peer] }, (to, message): void => {
        if (!deaf.has(to)) (to === 'a' ? a : b).receive(message);
      });
      return { ...ledger, ...exchange };
    };
    const [a, b] = [join('a', 'b'), join('b', 'a')];
    return { a, b, deaf };
  }

  it('repeats a lost list until it is confirmed', () => {
    const { a, b, deaf } = connect();
    a.put(list);
    deaf.add('b');
    a.sendNews();
    deaf.clear();
    expect([a.sendNews(), a.sendNews(), b.listOpen()]).toEqual([true, false, [list]]);
  });

  it('closes the list that a returning node brings along', () => {
    const { a, b } = connect();
    a.put(list);
    b.put(closeList(list));
    a.sendNews();
    expect([a.listOpen(), b.listOpen()]).toEqual([[], []]);
  });

  it('gives a silent peer up, until it greets', () => {
    const { a, b, deaf } = connect();
    a.put(list);
    deaf.add('b');
    expect(Array.from({ length: 50 }, a.sendNews).at(-1)).toBe(false);
    expect([a.greet(), b.greet(), a.greet()]).toEqual([[], [], ['b']]);
    deaf.clear();
    b.greet();
    expect(b.listOpen()).toEqual([list]);
  });
});
