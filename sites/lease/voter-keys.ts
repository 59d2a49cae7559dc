// Derives the key of each voter from the secret that both sites share. A witness has only its own key, so it can forge
// no message of another voter.
import { hkdfSync } from 'node:crypto';
import type { SiteName } from '../config/site-name.ts';

export const protocolVersion = 2;
export type MessageDirection = 'request' | 'answer';

/** An input of each key derivation. The hosts of a pair derive the same keys only if they use the same label. */
const keyLabel = `cfha pair ${protocolVersion}`;
const witnessSecretPattern = /^cfha-witness (\d{1,3}(?:\.\d{1,3}){3}) ([0-9a-f]{64})$/;

/** Derives a key of 32 bytes with HKDF (RFC 5869). */
function deriveKey(from: string | Buffer, info: string): Buffer {
  return Buffer.from(hkdfSync('sha256', from, '', `${keyLabel} ${info}`, 32));
}

/**
 * Returns the secret for one witness, which consists of the witness's address and key. `secret`: the secret that both
 * sites share.
 */
export function createWitnessSecret(secret: string, address: string): string {
  return `cfha-witness ${address} ${deriveKey(secret, `keeper ${address}`).toString('hex')}`;
}

/** Returns the witness's address from a witness's secret; undefined for the secret that both sites share. */
export function parseWitnessAddress(secret: string): string | undefined {
  return witnessSecretPattern.exec(secret)?.[1];
}

/** Returns the key of the voter with this address; undefined if the secret belongs to another witness. */
export function deriveVoterKey(secret: string, voter: string): Buffer | undefined {
  const [, address, key] = witnessSecretPattern.exec(secret) ?? [];
  if (address === undefined || key === undefined) return deriveKey(secret, `keeper ${voter}`);
  return address === voter ? Buffer.from(key, 'hex') : undefined;
}

/** Returns the key that signs either a site's requests to a voter, or that voter's answers to the site. */
export function deriveHmacKey(key: Buffer, direction: MessageDirection, site: SiteName): Buffer {
  return deriveKey(key, `${direction} ${site}`);
}
