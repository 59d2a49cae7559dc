// Finds the addresses behind the host names in the settings of the server and of Corosync.
import { lookup } from 'node:dns/promises';
import { readText } from '../../../lib/host/files/disk.ts';
import { isAddress } from '../../../lib/host/network/address.ts';
import { parseCorosyncConf } from '../../../lib/pacemaker/corosync/conf.ts';
import { readNextValue, splitList, type ServerCatalog } from './catalog.ts';

/** The addresses of listen_addresses, at present and after a restart. */
export type Listening = Readonly<Record<'now' | 'next', readonly string[]>>;

async function resolveHost(host: string): Promise<readonly string[]> {
  if (['', '*', 'localhost'].includes(host) || isAddress(host)) return [host];
  try {
    return (await lookup(host, { all: true })).map(({ address }) => address);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOTFOUND') return [];
    throw error;
  }
}

export async function resolveListening(catalog: ServerCatalog, resolve = resolveHost): Promise<Listening> {
  const resolveList = async (value = '') => (await Promise.all(splitList(value).map(resolve))).flat();
  return {
    now: await resolveList(catalog.settings['listen_addresses']),
    next: await resolveList(readNextValue(catalog, 'listen_addresses')),
  };
}

/**
 * Returns the names and addresses of all nodes. Only Corosync's links are resolved, because every node must get the
 * same result.
 */
export async function listNodeHosts(): Promise<readonly string[]> {
  const { nodes } = parseCorosyncConf(readText('/etc/corosync/corosync.conf') ?? '');
  const links = nodes.flatMap(({ address, second }) => (second === undefined ? [address] : [address, second]));
  return [...nodes.map(({ name }) => name), ...links, ...(await Promise.all(links.map(resolveHost))).flat()];
}
