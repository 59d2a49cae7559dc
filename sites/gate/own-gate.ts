// Reads the state of this host's gate for the health endpoint, which does not run as root.
import { monotonicMs } from '../../lib/host/clock.ts';
import { isMissing, readText } from '../../lib/host/files/disk.ts';
import { configFile } from '../config/site-name.ts';
import { gateRecordFile, isGateOpen } from './record.ts';

/**
 * Whether this host’s gate is open. Returns true on a host that belongs to no pair, because such a host has no gate.
 */
export function isOwnGateOpen(): boolean {
  return isMissing(configFile) || isGateOpen(readText(gateRecordFile), monotonicMs());
}
