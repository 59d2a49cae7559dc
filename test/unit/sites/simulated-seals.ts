// What an attacker on the line, and a witness that lies, can do with messages. The real seals decide it.
import { deriveVoterKey, createWitnessSecret } from '../../../sites/lease/voter-keys.ts';
import type { LeaseRequest } from '../../../sites/lease/voter.ts';
import { signLine, verifyLine, verifyRequest, toWireRequest } from '../../../sites/lease/protocol.ts';

const secret = 'the secret of simulated sites';
const [one, another] = ['1'.repeat(32), '2'.repeat(32)];
const addresses: Readonly<Record<string, string>> = {
  first: '10.0.0.1',
  second: '10.0.0.2',
  w1: '10.0.0.11',
  w2: '10.0.0.12',
  w3: '10.0.0.13',
};

type Sealed = { readonly request: LeaseRequest; readonly from?: string; readonly meant: string };

function lineOf({ request, from, meant }: Sealed, nonce: string): string {
  const voter = addresses[meant] ?? '';
  const key = deriveVoterKey(secret, addresses[from ?? meant] ?? '') ?? Buffer.alloc(0);
  return signLine(
    { key, voter: voter, direction: 'request', site: request.site, nonce },
    { nonce: one, request: toWireRequest(request) },
  );
}

function opens(line: string, at: string, nonce: string): boolean {
  const voter = addresses[at] ?? '';
  const key = deriveVoterKey(secret, voter) ?? Buffer.alloc(0);
  return verifyRequest({ key, voter: voter, nonce }, line) !== undefined;
}

export type Seals = {
  /** A request for one voter is led to another. */
  readonly opensElsewhere: (request: LeaseRequest, meant: string, at: string) => boolean;
  /** A request is sent a second time, on a connection of its own. */
  readonly opensAgain: (request: LeaseRequest, at: string) => boolean;
  /** An answer is given a second time, to another request of the same words. */
  readonly answersAgain: (request: LeaseRequest, at: string) => boolean;
  /** A witness asks another voter in the name of a site. */
  readonly opensForged: (request: LeaseRequest, liar: string, at: string) => boolean;
};

const computed: Seals = {
  opensElsewhere: (request, meant, at) => opens(lineOf({ request, meant }, one), at, one),
  opensAgain: (request, at) => opens(lineOf({ request, meant: at }, one), at, another),
  answersAgain: ({ site }, at) => {
    const voter = addresses[at] ?? '';
    const terms = { key: deriveVoterKey(secret, voter) ?? Buffer.alloc(0), voter, direction: 'answer', site } as const;
    return (
      verifyLine({ ...terms, nonce: `${another} ${one}` }, signLine({ ...terms, nonce: `${one} ${one}` }, {})) !==
      undefined
    );
  },
  opensForged: (request, liar, at) => {
    // All that it has of keys is in its own secret.
    const own = createWitnessSecret(secret, addresses[liar] ?? '');
    return (
      deriveVoterKey(own, addresses[at] ?? '') !== undefined ||
      opens(lineOf({ request, from: liar, meant: at }, one), at, one)
    );
  },
};

/**
 * Computes a result once for each kind of request and each route, because an HMAC costs more than the rest of a
 * simulated message.
 */
function memoize<Hosts extends string[]>(check: (request: LeaseRequest, ...hosts: Hosts) => boolean): typeof check {
  const results = new Map<string, boolean>();
  return (request, ...hosts) => {
    const key = `${request.operation} ${request.site} ${hosts.join(' ')}`;
    const result = results.get(key) ?? check(request, ...hosts);
    results.set(key, result);
    return result;
  };
}

export const seals: Seals = {
  opensElsewhere: memoize(computed.opensElsewhere),
  opensAgain: memoize(computed.opensAgain),
  answersAgain: memoize(computed.answersAgain),
  opensForged: memoize(computed.opensForged),
};
