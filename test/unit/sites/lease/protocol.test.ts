import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { askVoter } from '../../../../sites/lease/voter-client.ts';
import { limitConnections } from '../../../../sites/lease/connections.ts';
import { deriveVoterKey, parseWitnessAddress, createWitnessSecret } from '../../../../sites/lease/voter-keys.ts';
import { serveVoter, serveVoterWhenAddressExists, type VoterOptions } from '../../../../sites/lease/voter-service.ts';
import { emptyVoterRecord, type LeaseRequest, type VoterAnswer } from '../../../../sites/lease/voter.ts';
import {
  voterAnswerSchema,
  formatGreeting,
  parseVoterRecord,
  parseGreeting,
  formatVoterRecord,
  signLine,
  verifyLine,
  verifyRequest,
  toWireAnswer,
  toWireRequest,
  type HmacInputs,
} from '../../../../sites/lease/protocol.ts';
import { OperationalError } from '../../../../lib/host/processes/exec.ts';

const secret = 'a secret of sixteen';
const [here, there] = ['127.0.0.1', '127.0.0.2'];
const keyOf = (voter: string, from = secret): Buffer => deriveVoterKey(from, voter) ?? Buffer.alloc(0);
const request: LeaseRequest = { operation: 'acquire', site: 'first', epoch: 1, attempt: 'a', leaseMs: 3000 };
const number = 'ab'.repeat(16);

describe('a seal', () => {
  const terms: HmacInputs = { key: keyOf(here), voter: here, direction: 'request', site: 'first', nonce: number };
  const line = signLine(terms, { a: 1 });
  it('is good on its own terms', () => expect(verifyLine(terms, line)).toEqual({ a: 1 }));
  it.each<[string, Partial<HmacInputs>]>([
    ['with another key', { key: keyOf(there) }],
    ['for another voter', { voter: there }],
    ['the other way', { direction: 'answer' }],
    ['for the other site', { site: 'second' }],
    ['a second time', { nonce: 'cd'.repeat(16) }],
  ])('is none %s', (_, other) => expect(verifyLine({ ...terms, ...other }, line)).toBeUndefined());
  it('is none of another text, or of no form', () => {
    expect(verifyLine(terms, line.replace('1', '2'))).toBeUndefined();
    for (const given of ['é'.repeat(64), 'Z'.repeat(64), '0'.repeat(64)])
      expect(verifyLine(terms, JSON.stringify({ body: '1', seal: given }))).toBeUndefined();
    for (const text of ['garbage', '', 'null', '[]']) expect(verifyLine(terms, text)).toBeUndefined();
  });
  it('of one site is no request of the other', () => {
    const asked = { nonce: number, request: toWireRequest({ ...request, site: 'second' }) };
    expect(verifyRequest({ key: keyOf(here), voter: here, nonce: number }, signLine(terms, asked))).toBeUndefined();
  });
});

it('has the words of protocol 2, which hosts of another release have', () => {
  const record = { epoch: 1, holder: 'first', attempt: 'a', renewed: true, leaseMs: 3000 } as const;
  const text = '{"epoch":1,"holder":"first","attempt":"a","held":true,"leaseMs":3000}\n';
  const words = {
    read: 'look',
    renew: 'hold',
    acquire: 'take',
    cancel: 'back',
    release: 'yield',
    probe: 'try',
  } as const;
  for (const [operation, what] of Object.entries(words))
    expect(toWireRequest({ ...request, operation: operation as LeaseRequest['operation'] })).toMatchObject({ what });
  expect(toWireAnswer({ granted: true, epoch: 1, holder: 'first', renewed: true, waitMs: 5 })).toEqual({
    granted: true,
    epoch: 1,
    holder: 'first',
    held: true,
    waitMs: 5,
  });
  expect([formatVoterRecord(record), parseVoterRecord(text)]).toEqual([text, record]);
});

describe('the limits of a message', () => {
  const answer = { granted: true, epoch: 1e12, holder: 'first', held: true, waitMs: 3_600_000 };
  const terms = { key: keyOf(here), voter: here, nonce: number };
  const read = (changes: object) => {
    const line = signLine(
      { ...terms, direction: 'request', site: 'first' },
      { nonce: number, request: { ...toWireRequest(request), ...changes } },
    );
    return verifyRequest(terms, line)?.request;
  };

  it('are those of the protocol', () => {
    expect(voterAnswerSchema.safeParse(answer).success).toBe(true);
    for (const changes of [
      { waitMs: 3_600_001 },
      { waitMs: -1 },
      { epoch: 1e12 + 1 },
      { epoch: -1 },
      { epoch: 0.5 },
      { more: 1 },
    ])
      expect(voterAnswerSchema.safeParse({ ...answer, ...changes }).success).toBe(false);
    expect([read({ attempt: 'a'.repeat(64) })?.attempt.length, read({ attempt: 'a'.repeat(65) })]).toEqual([
      64,
      undefined,
    ]);
    expect([read({ what: 'look' })?.operation, read({ what: 'read' })]).toEqual(['read', undefined]);
  });

  it('let a record of an older release count as not renewed', () =>
    expect(parseVoterRecord('{"epoch":1,"attempt":"","leaseMs":0}')).toEqual({
      epoch: 1,
      holder: undefined,
      attempt: '',
      renewed: false,
      leaseMs: 0,
    }));
});

describe('the answer of a voter', () => {
  /** A voter that gives every request this answer. */
  const ask = async (asked: Partial<LeaseRequest>, given: Partial<VoterAnswer>) => {
    const voter = createServer((socket) => {
      socket
        .on('error', () => undefined)
        .setEncoding('utf8')
        .write(formatGreeting(number));
      socket.on('data', (line: string) => {
        const sealed = verifyRequest({ key: keyOf(here), voter: here, nonce: number }, line.trim());
        const terms = {
          key: keyOf(here),
          voter: here,
          direction: 'answer',
          site: 'first',
          nonce: `${sealed?.nonce ?? ''} ${number}`,
        } as const;
        socket.end(
          signLine(
            terms,
            toWireAnswer({ granted: true, epoch: 1, holder: 'first', renewed: true, waitMs: 0, ...given }),
          ),
        );
      });
    }).listen(0, here);
    await once(voter, 'listening');
    const to = { host: here, port: (voter.address() as AddressInfo).port, key: keyOf(here) };
    const answer = await askVoter(to, { ...request, ...asked }, 5000);
    voter.close();
    return answer?.granted;
  };

  it('grants the requested epoch to the site that asks, and no other', async () => {
    for (const operation of ['renew', 'acquire'] as const) {
      expect(await ask({ operation }, {})).toBe(true);
      expect([await ask({ operation }, { epoch: 2 }), await ask({ operation }, { holder: 'second' })]).toEqual([
        false,
        false,
      ]);
    }
    expect([
      await ask({ operation: 'release' }, { epoch: 2 }),
      await ask({ operation: 'release' }, { granted: false }),
    ]).toEqual([true, false]);
  });
});

it('a voter waits for its address, and logs that once', async () => {
  const lines: string[] = [];
  const options = {
    file: '/nowhere',
    port: 0,
    secret,
    ports: { first: { host: here, port: 1 }, second: { host: here, port: 1 } },
    log: (text: string) => void lines.push(text),
  };
  let looks = 0;
  expect(
    await serveVoterWhenAddressExists({ ...options, address: '192.0.2.1' }, emptyVoterRecord, () => ++looks > 2),
  ).toBeUndefined();
  expect(lines).toEqual([
    '192.0.2.1 is not an address of this host yet: the voter waits until the address is configured',
  ]);
  const server = await serveVoterWhenAddressExists({ ...options, address: here }, emptyVoterRecord, () => false);
  expect((server?.address() as AddressInfo).address).toBe(here);
  await new Promise((ended) => server?.close(ended));
});

describe('the secret of a witness', () => {
  const own = createWitnessSecret(secret, here);
  it('has its own key, and no other', () => {
    expect(parseWitnessAddress(own)).toBe(here);
    expect(deriveVoterKey(own, here)).toEqual(keyOf(here));
    expect(deriveVoterKey(own, there)).toBeUndefined();
    expect(own).not.toContain(secret);
  });
  it('speaks for no site at another voter', () => {
    const terms = { voter: there, direction: 'request', site: 'first', nonce: number } as const;
    const forged = signLine({ ...terms, key: keyOf(here, own) }, { nonce: number, request: toWireRequest(request) });
    expect(verifyRequest({ key: keyOf(there), voter: there, nonce: number }, forged)).toBeUndefined();
  });
  it('of the sites is not taken for one', () => expect(parseWitnessAddress(secret)).toBeUndefined());
});

describe('a voter over the network', () => {
  let folder = '';
  beforeAll(() => void (folder = mkdtempSync(join(tmpdir(), 'cfha-wire-'))));
  afterAll(() => rmSync(folder, { recursive: true }));
  const site = { host: '10.99.0.1', port: 1 };
  const logged: string[] = [];
  const serve = async (address: string, work: (port: number) => Promise<void>, more: Partial<VoterOptions> = {}) => {
    logged.length = 0;
    const options = { file: join(folder, address), address, port: 0, secret, ports: { first: site, second: site } };
    const server = await serveVoter({ ...options, log: (text) => logged.push(text), ...more }, emptyVoterRecord);
    await work((server.address() as AddressInfo).port).finally(() => new Promise((ended) => server.close(ended)));
  };

  it('sends nothing on: what is meant for one is not taken by another', async () => {
    await serve(there, async (port) => {
      // A router that leads the connection for one voter to the other.
      const forwarding = createServer((socket) => void socket.pipe(connect(port, there)).pipe(socket)).listen(0, here);
      await once(forwarding, 'listening');
      const to = { host: here, port: (forwarding.address() as AddressInfo).port, key: keyOf(here) };
      const forwarded = await askVoter(to, request, 2000).finally(() => forwarding.close());
      expect(forwarded).toBeUndefined();
      expect(await askVoter({ ...to, host: there, port, key: keyOf(there) }, request, 2000)).toMatchObject({
        granted: true,
      });
    });
    expect(logged[0]).toContain('is refused');
  });

  it('listens on its own address only', async () => {
    await serve(here, async (port) => {
      const socket = connect(port, there);
      const refused = new Promise((done) => socket.on('error', () => done(true)).on('connect', () => done(false)));
      expect(await refused.finally(() => socket.destroy())).toBe(true);
    });
  });

  it('answers one request of a connection', async () => {
    await serve(here, async (port) => {
      const socket = connect(port, here).setEncoding('utf8');
      const [hello] = (await once(socket, 'data')) as [string];
      const given = parseGreeting(hello.trim());
      const nonce = 'nonce' in given ? given.nonce : '';
      const line = signLine(
        { key: keyOf(here), voter: here, direction: 'request', site: 'first', nonce },
        { nonce: number, request: toWireRequest(request) },
      );
      let said = '';
      socket.on('data', (text: string) => (said += text));
      socket.write(line + line);
      await once(socket, 'close');
      expect(said.split('\n')).toHaveLength(2);
    });
  });

  it('of version 1 is named, and is no answer', async () => {
    const old = createServer((socket) => void socket.end(`${number}\n`)).listen(0, here);
    await once(old, 'listening');
    const told: string[] = [];
    const to = { host: here, port: (old.address() as AddressInfo).port, key: keyOf(here) };
    expect(await askVoter({ ...to, onProblem: (because) => told.push(because) }, request, 2000)).toBeUndefined();
    expect(told).toEqual([expect.stringContaining('has version 1 of the protocol, and this host has version 2')]);
    old.close();
  });

  it('gives a site of version 1 nothing, and says so once', async () => {
    await serve(here, async (port) => {
      for (let n = 0; n < 3; n++) {
        const socket = connect(port, here).setEncoding('utf8');
        const [hello] = (await once(socket, 'data')) as [string];
        expect(hello).toMatch(/^cfha-pair 2 /);
        socket.write(`${JSON.stringify({ body: '{}', seal: '0'.repeat(64) })}\n`);
        await new Promise((ended) => socket.once('close', ended));
      }
    });
    expect(logged).toHaveLength(1);
  });

  it('does not serve with the secret of another witness', async () => {
    await expect(serve(here, () => Promise.resolve(), { secret: createWitnessSecret(secret, there) })).rejects.toThrow(
      OperationalError,
    );
  });

  it('hears no line without an end', async () => {
    await serve(here, async (port) => {
      const socket = connect(port, here).on('error', () => undefined);
      socket.write('x'.repeat(100_000));
      await new Promise((ended) => socket.once('close', ended));
    });
  });

  it('is silenced by no crowd of slow strangers', async () => {
    await serve(here, async (port) => {
      // One after the other: the kernel repeats a connection beyond the backlog a second later, which would then
      // displace the request.
      const crowd: Socket[] = [];
      while (crowd.length < 600) {
        const one = connect({ port, host: here }).on('error', () => undefined);
        crowd.push(one);
        await once(one, 'connect').catch(() => undefined);
      }
      expect(await askVoter({ host: here, port, key: keyOf(here) }, request, 30_000)).toMatchObject({ granted: true });
      for (const one of crowd) one.destroy();
    });
  });
});

describe('connections', () => {
  const bounds = { total: 4, ofPair: 2, ofOther: 2, deadlineMs: 150 };
  const guarded = async (
    pair: readonly string[],
    work: (port: number, server: Server) => Promise<void>,
    limits = bounds,
  ) => {
    const server = createServer();
    limitConnections(server, { pair, bounds: limits }, (socket, busy) => void socket.on('data', busy));
    server.listen(0, '0.0.0.0');
    await once(server, 'listening');
    await work((server.address() as AddressInfo).port, server).finally(() => server.close());
  };
  const from = async (port: number, localAddress: string) => {
    const socket = connect({ port, host: here, localAddress }).on('error', () => undefined);
    await once(socket, 'connect');
    // A reset is an end as well; `once` of node:events would take it for an error.
    return { socket, closed: new Promise<boolean>((ended) => socket.once('close', () => ended(true))) };
  };

  it('end by their deadline, whatever trickles in', async () => {
    await guarded([], async (port) => {
      const { socket, closed } = await from(port, '127.0.0.5');
      const trickle = setInterval(() => socket.write('x'), 20);
      expect(await closed).toBe(true);
      clearInterval(trickle);
    });
  });

  it('of one stranger are fewer than those of one site', async () => {
    await guarded(
      ['127.0.0.9'],
      async (port) => {
        const ours = [await from(port, '127.0.0.9'), await from(port, '127.0.0.9')];
        const theirs = [await from(port, '127.0.0.5'), await from(port, '127.0.0.5')];
        expect(await theirs[0]?.closed).toBe(true);
        expect(ours.map(({ socket }) => socket.destroyed)).toEqual([false, false]);
        for (const { socket } of [...ours, ...theirs]) socket.destroy();
      },
      { ...bounds, ofOther: 1, deadlineMs: 60_000 },
    );
  });

  it('of strangers make room for each other, the oldest first, and never those of the pair', async () => {
    await guarded(['127.0.0.9'], async (port, server) => {
      const ours = await from(port, '127.0.0.9');
      const first = await from(port, '127.0.0.5');
      for (const address of ['127.0.0.5', '127.0.0.6', '127.0.0.7']) await from(port, address);
      expect(await first.closed).toBe(true);
      expect(ours.socket.destroyed).toBe(false);
      expect(await new Promise((told) => server.getConnections((_, n) => told(n)))).toBeLessThanOrEqual(bounds.total);
    });
  });
});
