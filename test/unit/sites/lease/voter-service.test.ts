import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { calculateNonceLifetimeMs } from '../../../../sites/lease/majority.ts';
import { askVoter } from '../../../../sites/lease/voter-client.ts';
import { deriveVoterKey } from '../../../../sites/lease/voter-keys.ts';
import { writeInitialVoterRecord, readVoterRecord, serveVoter } from '../../../../sites/lease/voter-service.ts';
import {
  decideLeaseRequest,
  emptyVoterRecord,
  buildRestartedVoter,
  type Voter,
  type LeaseRequest,
} from '../../../../sites/lease/voter.ts';
import { parseGreeting, signLine, toWireRequest } from '../../../../sites/lease/protocol.ts';
import { OperationalError } from '../../../../lib/host/processes/exec.ts';

const leaseMs = 3000;
const request = (
  operation: LeaseRequest['operation'],
  site: LeaseRequest['site'],
  epoch: number,
  attempt = 'a',
): LeaseRequest => ({
  operation,
  site,
  epoch,
  attempt,
  leaseMs,
});

/** Requests one after the other, each with its time; what was granted. */
function play(...requests: readonly (readonly [atMs: number, LeaseRequest])[]): { granted: string; voter: Voter } {
  let voter = buildRestartedVoter(emptyVoterRecord, 0);
  let granted = '';
  for (const [at, one] of requests) {
    const result = decideLeaseRequest(voter, one, at);
    voter = result.voter;
    granted += result.answer.granted ? 'y' : 'n';
  }
  return { granted, voter };
}

describe('a voter', () => {
  it('lends to one site at a time', () => {
    expect(
      play(
        [0, request('acquire', 'first', 1)],
        [2999, request('acquire', 'second', 2)],
        [3000, request('acquire', 'second', 2)],
      ).granted,
    ).toBe('yny');
  });
  it('lends the longer the later it is asked', () => {
    expect(
      play(
        [0, request('acquire', 'first', 1)],
        [2000, request('renew', 'first', 1)],
        [4999, request('acquire', 'second', 2)],
      ).granted,
    ).toBe('yyn');
  });
  it('gives an epoch to one site for ever', () => {
    expect(
      play(
        [0, request('acquire', 'first', 1)],
        [9000, request('acquire', 'second', 1)],
        [9000, request('renew', 'second', 1)],
      ).granted,
    ).toBe('ynn');
  });
  it('does not renew the lease of an epoch that is over', () => {
    expect(
      play(
        [0, request('acquire', 'first', 1)],
        [3000, request('acquire', 'second', 2)],
        [9000, request('renew', 'first', 1)],
      ).granted,
    ).toBe('yyn');
  });
  it('does not wait for a lease that was released', () => {
    expect(
      play(
        [0, request('acquire', 'first', 1)],
        [1, request('release', 'first', 1)],
        [2, request('acquire', 'second', 2)],
      ).granted,
    ).toBe('yyy');
    expect(
      play(
        [0, request('acquire', 'first', 1)],
        [1, request('release', 'second', 1)],
        [2, request('acquire', 'second', 2)],
      ).granted,
    ).toBe('ynn');
  });
  it('takes back the very attempt that is meant', () => {
    const back = play(
      [0, request('acquire', 'first', 1)],
      [3000, request('acquire', 'second', 2, 'b')],
      [3001, request('cancel', 'second', 2, 'b')],
    );
    expect([back.granted, back.voter.record.epoch, back.voter.record.holder]).toEqual(['yyy', 1, 'first']);
    expect(play([0, request('acquire', 'second', 2, 'b')], [1, request('cancel', 'second', 2, 'c')]).granted).toBe(
      'yn',
    );
  });
  it('takes no epoch that the rules cannot explain, unless it knows nothing', () => {
    expect(
      play(
        [0, request('acquire', 'first', 1)],
        [1, request('acquire', 'first', 1e12)],
        [2, request('renew', 'first', 1e12)],
        [3, request('acquire', 'first', 2)],
      ).granted,
    ).toBe('ynny');
    expect(play([0, request('renew', 'first', 5000)]).granted).toBe('y');
  });
  it('that was restarted waits as long as it may have lent', () => {
    const { record } = play([0, request('acquire', 'first', 1)]).voter;
    expect(
      decideLeaseRequest(buildRestartedVoter(record, 50_000), request('acquire', 'second', 2), 52_999).answer,
    ).toMatchObject({ granted: false, waitMs: 1 });
  });
});

describe('the service', () => {
  let folder = '';
  beforeAll(() => void (folder = mkdtempSync(join(tmpdir(), 'cfha-voter-'))));
  afterAll(() => rmSync(folder, { recursive: true }));
  const secret = 'a secret of sixteen';
  const host = '127.0.0.1';
  const key = deriveVoterKey(secret, host) ?? Buffer.alloc(0);
  const closed = { host, port: 1 };
  const ports = { first: closed, second: closed };

  it('tries the port of a site, and lends nothing by that', async () => {
    const site = createServer().listen(0, '127.0.0.1');
    await once(site, 'listening');
    const first = { host: '127.0.0.1', port: (site.address() as AddressInfo).port };
    const file = join(folder, 'trying.json');
    const options = { file, address: '127.0.0.1', port: 0, secret, ports: { first, second: closed } };
    const server = await serveVoter({ ...options, log: () => undefined }, emptyVoterRecord);
    const to = { host: '127.0.0.1', port: (server.address() as AddressInfo).port, key };
    expect(await askVoter(to, request('probe', 'first', 0), 2000)).toMatchObject({ granted: true, epoch: 0 });
    expect(await askVoter(to, request('probe', 'second', 0), 2000)).toMatchObject({ granted: false, epoch: 0 });
    for (const one of [site, server]) await new Promise((ended) => one.close(ended));
    expect(readVoterRecord(file)).toBeUndefined();
  });

  it('counts a site as unreachable if the connection is neither accepted nor refused', async () => {
    const silent = { host: 'db1', port: 5432, lookup: () => undefined }; // the name is never resolved
    const options = { file: join(folder, 'silent.json'), address: host, port: 0, secret, log: () => undefined };
    const server = await serveVoter({ ...options, ports: { first: silent, second: closed } }, emptyVoterRecord);
    const to = { host, port: (server.address() as AddressInfo).port, key };
    const answer = await askVoter(to, request('probe', 'first', 0), 4000);
    await new Promise((ended) => server.close(ended));
    expect(answer).toMatchObject({ granted: false });
  });

  const run = async (file: string, work: (port: number) => Promise<void>) => {
    const server = await serveVoter(
      { file, address: '127.0.0.1', port: 0, secret, ports, log: () => undefined },
      readVoterRecord(file) ?? emptyVoterRecord,
    );
    await work((server.address() as AddressInfo).port).finally(() => new Promise((ended) => server.close(ended)));
  };

  it('lends nothing at first: its disk may have been lost, with what it knew of a loan', async () => {
    const file = join(folder, 'new.json');
    writeInitialVoterRecord(file, 60_000);
    await run(file, async (port) => {
      const answer = await askVoter({ host, port, key }, request('acquire', 'first', 1), 2000);
      expect(answer).toMatchObject({ granted: false, epoch: 0 });
      expect(answer?.waitMs).toBeGreaterThan(10_000);
    });
  });

  it.each(['', 'garbage', '{"epoch":', '{"epoch":"1"}', 'null'])('does not guess what it has promised: %j', (text) => {
    const file = join(folder, 'damaged.json');
    writeFileSync(file, text);
    expect(() => readVoterRecord(file)).toThrow(OperationalError);
  });

  it('takes nothing that comes long after its number was given out: a yield would end the next loan', async () => {
    const file = join(folder, 'late.json');
    writeInitialVoterRecord(file, 0);
    await run(file, async (port) => {
      const to = { host, port, key };
      const say = async (operation: LeaseRequest['operation'], afterMs: number): Promise<string> => {
        const socket = connect(port, '127.0.0.1').setEncoding('utf8');
        const [hello] = (await once(socket, 'data')) as [string];
        const given = parseGreeting(hello.trim());
        const nonce = 'nonce' in given ? given.nonce : '';
        await sleep(afterMs);
        const terms = { key, voter: host, direction: 'request', site: 'first', nonce } as const;
        socket.write(
          signLine(terms, { nonce: '0'.repeat(32), request: toWireRequest(request(operation, 'first', 1)) }),
        );
        const answer = await Promise.race([once(socket, 'data'), once(socket, 'close')]);
        socket.destroy();
        return String(answer[0]);
      };
      expect(await say('renew', 0)).toContain('granted');
      expect(await say('release', calculateNonceLifetimeMs(leaseMs) + 50)).not.toContain('granted');
      expect((await askVoter(to, request('read', 'first', 0), 2000))?.waitMs).toBeGreaterThan(1000);
      expect(await say('release', 0)).toContain('granted');
      expect((await askVoter(to, request('read', 'first', 0), 2000))?.waitMs).toBe(0);
    });
  });

  it('remembers its grants across a restart, and answers no request without the secret', async () => {
    const file = join(folder, 'voter.json');
    expect(readVoterRecord(file)).toBeUndefined();
    writeInitialVoterRecord(file, 0);
    await run(file, async (port) => {
      const to = { host, port, key };
      expect(await askVoter(to, request('acquire', 'first', 1), 2000)).toMatchObject({
        granted: true,
        epoch: 1,
        holder: 'first',
      });
      expect(await askVoter({ ...to, key: Buffer.from('wrong') }, request('read', 'first', 0), 2000)).toBeUndefined();
    });
    expect(readVoterRecord(file)).toMatchObject({ epoch: 1, holder: 'first' });
    await run(file, async (port) => {
      const answer = await askVoter({ host, port, key }, request('acquire', 'second', 2), 2000);
      expect(answer).toMatchObject({ granted: false, epoch: 1, holder: 'first' });
      expect(answer?.waitMs).toBeGreaterThan(1000);
    });
  });
  it('that is not there is no answer', async () => {
    expect(await askVoter({ host, port: 1, key }, request('read', 'first', 0), 500)).toBeUndefined();
  });
});
