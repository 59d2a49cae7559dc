import { expect, it } from '@jest/globals';
import { describeWrongSource, parseConnectionTarget } from '../../../feed/rules/region-identity.ts';
import { aCandidate } from './pretend-feed.ts';

it.each([
  ["host='db' dbname=vmdb password='a b'", 'db port 5432, database vmdb', false],
  ['hostaddr=10.1.0.100 port=5433 dbname=vmdb sslmode=verify-ca', '10.1.0.100 port 5433, database vmdb', true],
  ['postgresql://feed:secret@[fd00::1]/vmdb?sslmode=verify-full', 'fd00::1 port 5432, database vmdb', true],
  ['host=db hostaddr=10.1.0.100 dbname=vmdb', '10.1.0.100 port 5432, database vmdb', false],
  ['postgresql://feed:1234#x@db/vmdb', 'db port 5432, database vmdb', false],
  ['postgresql://feed@/vmdb?host=db', 'db port 5432, database vmdb', false],
  ['postgresql://a:5432,b:5432/vmdb', 'a,b port 5432,5432, database vmdb', false],
  ["host=db password='open", 'an unknown host port 5432, database unknown', false],
])('the link of %s', (conninfo, address, isVerified) =>
  expect(parseConnectionTarget(conninfo)).toEqual({ address, isVerified }),
);

it.each([
  ['its own rows', {}, false],
  ['no rows', { ids: { vms: undefined } }, false],
  [
    'a stray row beside its own',
    { ids: { vms: [5n, 10_000_000_000_000n], hosts: [99_000_000_000_000n, 99_000_000_000_000n] } },
    false,
  ],
  ['only rows of another region', { ids: { vms: [20_000_000_000_000n, 21_000_000_000_000n], hosts: undefined } }, true],
  ['the role of a standby', { inRecovery: true }, true],
] as const)('a server with %s', (_, facts, isWrong) =>
  expect(describeWrongSource(aCandidate({ facts })) !== undefined).toBe(isWrong),
);
