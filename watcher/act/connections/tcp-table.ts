// Reads this node's connections from the kernel, so that PostgreSQL has no say in them. proc_net(5)
import { readdirSync, readFileSync } from 'node:fs';
import { monotonicMs } from '../../../lib/host/clock.ts';
import { findAddressFamily, formatAddressNumber, type Family } from '../../../lib/host/network/address.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { Client, Endpoint } from './ledger.ts';

/**
 * ESTABLISHED, and the states in which the client has not confirmed the end: FIN_WAIT1, CLOSE_WAIT, LAST_ACK and
 * CLOSING.
 */
const openStates = '0[1489B]';

/**
 * The table has each 32 bits of an address in the processor's byte order, which is little-endian on all platforms of
 * cfha.
 */
export function parseClients(table: string, { address, port }: Endpoint, family: Family): Client[] {
  const hosts = new Map<string, string>();
  const decode = (hex: string): string => {
    const host =
      hosts.get(hex) ?? formatAddressNumber(BigInt(`0x${Buffer.from(hex, 'hex').swap32().toString('hex')}`), family);
    hosts.set(hex, host);
    return host;
  };
  const row = new RegExp(`: (\\w+):${port.toString(16).padStart(4, '0')} (\\w+):(\\w+) ${openStates} `, 'gi');
  return [...table.matchAll(row)]
    .filter(([, local = '']) => decode(local) === address)
    .map(([, , host = '', from = '']) => [decode(host), Number.parseInt(from, 16)]);
}

/** `countSockets`: roughly, in the tables that have been read. */
type TcpTable = { readonly readClients: (endpoint: Endpoint) => Client[]; readonly countSockets: () => number };

const bytesPerRow = 150;

/** The table of each family is read once, when it is first needed. */
export function openTcpTable(): TcpTable {
  const tables = new Map<Family, string>();
  const readClients = (endpoint: Endpoint): Client[] => {
    const family = findAddressFamily(endpoint.address) ?? 'ipv4';
    const table = tables.get(family) ?? readFileSync(family === 'ipv6' ? '/proc/net/tcp6' : '/proc/net/tcp', 'utf8');
    tables.set(family, table);
    return parseClients(table, endpoint, family);
  };
  return {
    readClients,
    countSockets: () => tables.values().reduce((sum, { length }) => sum + length / bytesPerRow, 0),
  };
}

type Counters = { readonly accepted: string; readonly established: string };

/** PassiveOpens and CurrEstab, which count both families. */
function readCounters(): Counters {
  const [, accepted, established] =
    /^Tcp:(?: -?\d+){5} (\d+) \d+ \d+ (\d+)/m.exec(readFileSync('/proc/net/snmp', 'utf8')) ?? [];
  if (accepted === undefined || established === undefined)
    throw new OperationalError('/proc/net/snmp lacks the counters of TCP');
  return { accepted, established };
}

const kernel = { readCounters, listProcesses: (): readonly string[] => readdirSync('/proc'), readClockMs: monotonicMs };

/** A frozen postmaster starts no process. So after this time every accepted connection counts. */
const maxDoubtMs = 30_000;

/**
 * Returns a function that tells whether the table may have a new connection, since that function last said so. A
 * reading of the table takes milliseconds even if it is empty, and health checks connect all the time. A connection
 * that lasts changes the number of connections. If it replaces another one, it still has a new process, at the latest
 * by the next call.
 */
export function createArrivalTest({ readCounters, listProcesses, readClockMs } = kernel): () => boolean {
  let known = { accepted: '', established: '', processes: new Set<string>(), atMs: 0 };
  let earlier = ['', ''];
  return () => {
    const now = readCounters();
    const isRecent = earlier.some((accepted) => accepted !== now.accepted);
    earlier = [...earlier.slice(1), now.accepted];
    if (now.accepted === known.accepted) return false;
    const hasLasted = (): boolean =>
      now.established !== known.established || listProcesses().some((one) => !known.processes.has(one));
    if (readClockMs() - known.atMs < maxDoubtMs && !(isRecent && hasLasted())) return false;
    known = { ...now, processes: new Set(listProcesses()), atMs: readClockMs() };
    return true;
  };
}
