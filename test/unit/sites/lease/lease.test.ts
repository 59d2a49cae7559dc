import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals';
import { monotonicMs } from '../../../../lib/host/clock.ts';
import { pairSchema } from '../../../../sites/config/schema.ts';
import type { SiteName } from '../../../../sites/config/site-name.ts';
import type { Site } from '../../../../sites/config/site.ts';
import { createWitnessSecret } from '../../../../sites/lease/voter-keys.ts';
import {
  acquireLease,
  probeFromWitnesses,
  fetchVoterReports,
  releaseLease,
  renewLease,
  waitForEnoughAnswers,
} from '../../../../sites/lease/lease.ts';
import { calculateRequestLifetimeMs } from '../../../../sites/lease/majority.ts';
import { serveVoter } from '../../../../sites/lease/voter-service.ts';
import { emptyVoterRecord } from '../../../../sites/lease/voter.ts';
import type { LogLine } from '../../../../sites/rules/facts.ts';
import { aGlobalFile } from '../pretend-sites.ts';

const never = new Promise<string>(() => undefined);
const later = (answer: string): Promise<string> => new Promise((resolve) => setImmediate(() => resolve(answer)));
const two = (answers: readonly (string | undefined)[]) => answers.filter((answer) => answer === 'yes').length >= 2;

describe('answers of the voters', () => {
  it('that are enough are not made to wait for one who is gone', async () => {
    const answers = await waitForEnoughAnswers([later('yes'), never, later('yes'), never], two);
    expect(answers).toEqual(['yes', undefined, 'yes', undefined]);
  });
  it('that are not enough are waited for to the last', async () => {
    const answers = await waitForEnoughAnswers([later('yes'), Promise.resolve('no'), later('no')], two);
    expect(answers).toEqual(['yes', 'no', 'no']);
  });
  it('stay as they were when they were enough', async () => {
    const last = later('yes').then(() => later('no'));
    const answers = await waitForEnoughAnswers([later('yes'), later('yes'), last], two);
    await last;
    expect(answers).toEqual(['yes', 'yes', undefined]);
  });
  it('that end with an error are one', async () => {
    await expect(waitForEnoughAnswers([never, Promise.reject(new Error('torn'))], two)).rejects.toThrow('torn');
  });
});

describe('the lease of a site, with five voters of its own', () => {
  const [first, second, ...witnesses] = [1, 2, 3, 4, 5].map((n) => `127.0.1.${n}`) as [string, string, ...string[]];
  const secret = 'a secret of sixteen';
  const folder = mkdtempSync(join(tmpdir(), 'cfha-lease-'));
  const voters = new Map<string, Server>();
  const lines: LogLine[] = [];
  let port = 0;
  let clients: Server;

  const start = async (address: string, own = secret): Promise<void> => {
    const ports = { first: clients.address() as AddressInfo, second: { port: 1 } };
    const host = '127.0.0.1';
    const options = { file: join(folder, address), address, port, secret: own, log: () => undefined };
    const server = await serveVoter(
      { ...options, ports: { first: { host, port: ports.first.port }, second: { host, port: 1 } } },
      emptyVoterRecord,
    );
    port = (server.address() as AddressInfo).port;
    voters.set(address, server);
  };
  const stop = async (...addresses: readonly string[]): Promise<void> => {
    for (const address of addresses) await new Promise((ended) => voters.get(address)?.close(ended));
  };
  const aSite = (site: SiteName, more: Partial<Site> = {}): Site => {
    const file = {
      ...aGlobalFile,
      first: { host: 'db1', address: first },
      second: { host: 'db2', address: second },
      failover: { interval: 1, failures: 1 },
    };
    const spec = pairSchema.parse({ ...file, witnesses: { ...aGlobalFile.witnesses, port, hosts: witnesses } });
    const user = { name: 'postgres', uid: 0, gid: 0, home: '/' };
    const exec = () => Promise.reject(new Error('no program'));
    return { spec, secret, site, user, exec, log: (line) => void lines.push(line), ...more };
  };

  // Requests expire within a second, so the clock stands still while the machine works.
  beforeEach(async () => {
    jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] });
    clients = createServer().listen(0, '127.0.0.1');
    await once(clients, 'listening');
    port = 0;
    lines.length = 0;
    for (const address of [first, second, ...witnesses]) await start(address);
  });
  afterEach(async () => {
    await stop(...voters.keys());
    await new Promise((ended) => clients.close(ended));
    jest.useRealTimers();
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it('is acquired, renewed, and released for the other site', async () => {
    jest.advanceTimersByTime(30_000); // a voter that has just started grants nothing
    expect(await acquireLease(aSite('first'), 1)).toBe(true);
    const renewal = renewLease(aSite('first'), 1);
    jest.advanceTimersByTime(100);
    expect(await renewal).toBe(monotonicMs() - 100 + 2250); // three quarters of 3 s, from before the request
    expect(await fetchVoterReports(aSite('second'))).toMatchObject({ own: { epoch: 1, holder: 'first' }, lying: 0 });
    expect(await acquireLease(aSite('second'), 2)).toBe(false);
    await releaseLease(aSite('first'), 1);
    expect(await acquireLease(aSite('second'), 2)).toBe(true);
    expect(await renewLease(aSite('first'), 1)).toBeUndefined();
  });

  it('is released only when the request is too old for a voter of the other site that has not answered', async () => {
    await stop(second);
    jest.useRealTimers();
    const began = monotonicMs();
    await releaseLease(aSite('first'), 1);
    // A timer may fire a millisecond early.
    expect(monotonicMs() - began).toBeGreaterThan(calculateRequestLifetimeMs(3000) - 10);
  });

  it('is given up only when the cancellation is too old for an own voter that has not answered', async () => {
    await stop(first, ...witnesses);
    jest.useRealTimers();
    const began = monotonicMs();
    expect(await acquireLease(aSite('first'), 7)).toBe(false);
    expect(monotonicMs() - began).toBeGreaterThan(calculateRequestLifetimeMs(3000) - 10);
  });

  it('leaves no epoch behind that too few voters have granted', async () => {
    await stop(witnesses[0] ?? '', witnesses[1] ?? '');
    expect(await acquireLease(aSite('first'), 7)).toBe(false);
    const { own, other, witnesses: others } = (await fetchVoterReports(aSite('first'))) ?? {};
    expect([own?.epoch, other?.epoch, others?.map((report) => report?.epoch)]).toEqual([
      0,
      0,
      [undefined, undefined, 0],
    ]);
  });

  it('has a port that the witnesses try', async () => {
    expect(await probeFromWitnesses(aSite('first'))).toEqual({ reached: 3, tried: 3 });
    expect(await probeFromWitnesses(aSite('second'))).toEqual({ reached: 0, tried: 3 });
    await stop(...witnesses);
    expect(await probeFromWitnesses(aSite('first'))).toBeUndefined();
  });

  it('needs no voter in a pair without witnesses', async () => {
    const alone = aSite('first', { secret: undefined });
    expect([await fetchVoterReports(alone), await renewLease(alone, 1), await acquireLease(alone, 1)]).toEqual([
      undefined,
      undefined,
      true,
    ]);
    await expect(releaseLease(alone, 1)).resolves.toBeUndefined();
  });

  it('may count on one witness that lies, if the file says so', async () => {
    const site = aSite('first');
    const witnessed = { ...site.spec, witnesses: { ...site.spec.witnesses, lying: 1 } } as Site['spec'];
    expect((await fetchVoterReports({ ...site, spec: witnessed }))?.lying).toBe(1);
  });

  it('needs the secret of the sites', async () => {
    const odd = witnesses[0] ?? '';
    const own = aSite('first', { secret: createWitnessSecret(secret, odd) });
    await expect(fetchVoterReports(own)).rejects.toThrow(`contains the secret of the witness ${odd}`);
  });

  it('logs a problem of a voter once, until that voter answers', async () => {
    const odd = witnesses[0] ?? '';
    const asOther = async (): Promise<void> => {
      await stop(odd);
      const other = createServer((socket) => void socket.on('error', () => undefined).end('HTTP/1.1 400\n'));
      voters.set(odd, other.listen(port, odd));
      await once(other, 'listening');
      for (let n = 0; n < 2; n++) await fetchVoterReports(aSite('first'));
    };
    const problem = ['ERROR', `${odd} does not answer as a voter: another program listens on witnesses.port`];
    await asOther();
    expect(lines).toEqual([problem]);
    await stop(odd);
    await start(odd);
    await fetchVoterReports(aSite('first'));
    await asOther();
    expect(lines).toEqual([problem, problem]);
  });
});
