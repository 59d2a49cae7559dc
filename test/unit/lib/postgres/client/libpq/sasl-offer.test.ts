import { expect, it } from '@jest/globals';
import { ChannelBindingFilter } from '../../../../../../lib/postgres/client/libpq/relay.ts';

function message(type: string, number: number, text: string): Buffer {
  const body = Buffer.from(text, 'latin1');
  const header = Buffer.alloc(9);
  header.write(type, 0, 'latin1');
  header.writeInt32BE(8 + body.length, 1);
  header.writeInt32BE(number, 5);
  return Buffer.concat([header, body]);
}

const both = message('R', 10, 'SCRAM-SHA-256-PLUS\0SCRAM-SHA-256\0\0');
const plain = message('R', 10, 'SCRAM-SHA-256\0\0');

it('removes channel binding from an offer in any number of parts', () => {
  for (const size of [1, 3, both.length]) {
    const offer = new ChannelBindingFilter();
    const pieces: Buffer[] = [];
    for (let at = 0; at < both.length; at += size) pieces.push(offer.take(both.subarray(at, at + size)));
    expect(Buffer.concat(pieces)).toEqual(plain);
    expect(offer.remainder()).toHaveLength(0);
  }
});

it('does not change other messages, and returns an incomplete one', () => {
  const only = message('R', 10, 'SCRAM-SHA-256-PLUS\0\0');
  const error = message('E', 10, 'SCRAM-SHA-256-PLUS\0\0');
  const offer = new ChannelBindingFilter();
  expect(offer.take(Buffer.concat([only, error, plain.subarray(0, 7)]))).toEqual(Buffer.concat([only, error]));
  expect(offer.remainder()).toEqual(plain.subarray(0, 7));
});
