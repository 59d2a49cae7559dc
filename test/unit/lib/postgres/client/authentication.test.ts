import { describe, expect, it } from '@jest/globals';
import { AuthenticationReader, type PasswordMethod } from '../../../../../lib/postgres/client/authentication.ts';
import { int32, message } from '../../../../harness/postgres/wire.ts';

const request = (number: number, rest = ''): Buffer => message('R', Buffer.concat([int32(number), Buffer.from(rest)]));
const scram = [request(10, 'SCRAM-SHA-256\0\0'), request(11, 'r=x,s=y,i=4096'), request(12, 'v=z')];

/** What the reader finds, whatever pieces the text comes in. */
function found(weakest: PasswordMethod, ...messages: readonly Buffer[]): string {
  const all = Buffer.concat(messages);
  const results = [1, 2, 3, 5, 7, all.length].map((size) => {
    const reader = new AuthenticationReader(weakest);
    for (let at = 0; at < all.length; at += size) {
      const problem = reader.read(all.subarray(at, at + size));
      if (problem !== undefined) return Object.keys(problem).join();
    }
    return reader.isOver ? 'in' : 'waits';
  });
  expect(new Set(results).size).toBe(1);
  return results[0] ?? '';
}

describe('what a server asks for', () => {
  it.each<readonly [string, PasswordMethod, readonly Buffer[], string]>([
    ['nothing', 'scram-sha-256', [request(0)], 'in'],
    ['SCRAM', 'scram-sha-256', [...scram, request(0)], 'in'],
    ['SCRAM without the server’s part', 'password', [...scram.slice(0, 2), request(0)], 'insecure'],
    ['SCRAM, and then clear text', 'scram-sha-256', [request(10, 'SCRAM-SHA-256\0\0'), request(3)], 'insecure'],
    ['clear text', 'scram-sha-256', [request(3)], 'insecure'],
    ['clear text', 'md5', [request(3)], 'insecure'],
    ['clear text', 'password', [request(3), request(0)], 'in'],
    ['md5', 'scram-sha-256', [request(5, 'salt')], 'insecure'],
    ['md5', 'md5', [request(5, 'salt'), request(0)], 'in'],
    ['a crypt password', 'md5', [request(4, 'xy')], 'insecure'],
    ['GSSAPI', 'scram-sha-256', [request(7), request(8, 'token'), request(0)], 'in'],
    [
      'clear text after it has let the client in',
      'md5',
      [request(0), message('Z', Buffer.from('I')), request(3)],
      'insecure',
    ],
    [
      'clear text behind other messages',
      'md5',
      [message('N', Buffer.alloc(70)), message('1', Buffer.alloc(0)), request(3)],
      'insecure',
    ],
    [
      'clear text in a message that is too short',
      'scram-sha-256',
      [Buffer.from('R\0\0\0\x04\0\0\0\x03')],
      'unreadable',
    ],
    ['a message of a negative length', 'scram-sha-256', [Buffer.from('N\xff\xff\xff\xff', 'latin1')], 'unreadable'],
  ])('%s, where %s is allowed', (_, weakest, messages, expected) => {
    expect(found(weakest, ...messages)).toBe(expected);
  });
});
