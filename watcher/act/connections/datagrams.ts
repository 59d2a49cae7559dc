// Turns a message into signed datagrams, and back. Nothing of a datagram is read before its signature is checked.
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { parseJson } from '../../../lib/json.ts';

// A datagram: the signature (32 bytes), the message's id (8), the part's index (2), the number of parts (2), the part.
const signatureBytes = 32;
const headBytes = 12;
/** With all headers this fits the smallest MTU of IPv6, because firewalls drop fragments. */
const partBytes = 1150;
const maxIncomplete = 16;
const maxMessageBytes = 32 * 1024 ** 2;

const sign = (key: Buffer, body: Buffer): Buffer => createHmac('sha256', key).update(body).digest();

/**
 * A datagram with this key means nothing to the secret's other users. An incompatible format needs another text here.
 */
export const deriveKey = (secret: Buffer): Buffer => sign(secret, Buffer.from('cfha connections 1'));

export function packMessage(message: unknown, key: Buffer): readonly Buffer[] {
  const bytes = deflateRawSync(JSON.stringify(message), { level: 1 });
  const count = Math.ceil(bytes.length / partBytes);
  const head = randomBytes(headBytes);
  head.writeUInt16BE(count, 10);
  return Array.from({ length: count }, (_, index) => {
    head.writeUInt16BE(index, 8);
    const body = Buffer.concat([head, bytes.subarray(index * partBytes, (index + 1) * partBytes)]);
    return Buffer.concat([sign(key, body), body]);
  });
}

/**
 * Returns a function that takes datagrams in any order. That function returns a message with its last part, and
 * otherwise undefined.
 */
export function createUnpacker(key: Buffer): (datagram: Buffer) => unknown {
  const incomplete = new Map<bigint, Map<number, Buffer>>();
  return (datagram) => {
    const body = datagram.subarray(signatureBytes);
    if (body.length < headBytes || !timingSafeEqual(sign(key, body), datagram.subarray(0, signatureBytes)))
      return undefined;
    const id = body.readBigUInt64BE();
    const parts = incomplete.get(id) ?? new Map<number, Buffer>();
    incomplete.set(id, parts.set(body.readUInt16BE(8), body.subarray(headBytes)));
    for (const old of [...incomplete.keys()].slice(0, -maxIncomplete)) incomplete.delete(old);
    if (parts.size < body.readUInt16BE(10)) return undefined;
    incomplete.delete(id);
    const bytes = Buffer.concat([...parts].toSorted(([a], [b]) => a - b).map(([, part]) => part));
    return parseJson(inflateRawSync(bytes, { maxOutputLength: maxMessageBytes }).toString());
  };
}
