// Finds out which network addresses this host has.
import { networkInterfaces } from 'node:os';
import { isSameAddress } from './address.ts';

export function isOwnAddress(address: string): boolean {
  return Object.values(networkInterfaces()).some((list) => list?.some((one) => isSameAddress(one.address, address)));
}
