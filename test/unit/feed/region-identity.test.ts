import { expect, it } from '@jest/globals';
import { findWrongSource, readLink } from '../../../feed/rules/region-identity.ts';
import { aCandidate } from './pretend-feed.ts';

it.each([
  ["host='db' dbname=vmdb password='a b'", 'db port 5432, database vmdb', false],
  ['hostaddr=10.1.0.100 port=5433 dbname=vmdb sslmode=verify-ca', '10.1.0.100 port 5433, database vmdb', true],
  ['postgresql://feed:secret@[fd00::1]/vmdb?sslmode=verify-full', 'fd00::1 port 5432, database vmdb', true],
  ['service=region', 'no host port 5432, database not named', false],
])('the link of %s', (conninfo, address, isVerified) => expect(readLink(conninfo)).toEqual({ address, isVerified }));

it.each([
  ['its own rows', {}, false],
  ['no rows', { ids: { vms: undefined } }, false],
  ['a stray row beside its own', { ids: { vms: [5, 10e12], hosts: [99e12, 99e12] } }, false],
  ['only rows of another region', { ids: { vms: [20e12, 21e12], hosts: undefined } }, true],
  ['the role of a standby', { inRecovery: true }, true],
] as const)('a server with %s', (_, facts, isWrong) =>
  expect(findWrongSource(aCandidate({ facts })) !== undefined).toBe(isWrong),
);
