// Finds out whether a load balancer or a pooler would refuse the configuration that `cfha lb` prints.
import { exists } from '../../lib/host/files/disk.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { hasSystemd } from '../../lib/host/processes/systemd.ts';
import { findFileRefusal } from '../../lib/host/system-files/reader-test.ts';
import { formatHaproxyConfiguration } from './haproxy.ts';
import { formatKeepalivedConfiguration, type KeepalivedOptions } from './keepalived.ts';
import type { LoadBalancerRegion } from './region.ts';

export async function findHaproxyProblem(region: LoadBalancerRegion): Promise<string | undefined> {
  if (region.port === 65535)
    return 'HAProxy serves readers at the port after postgres.port, and there is none after 65535';
  // The certificates may be installed later, or on another host.
  return askReader('haproxy', '/etc/haproxy/haproxy.cfg', formatHaproxyConfiguration({ ...region, healthTls: 'none' }));
}

/** keepalived also tests the host, so it is asked only on a host that could run the configuration. */
export async function findKeepalivedProblem(options: KeepalivedOptions): Promise<string | undefined> {
  if (getOwnIdentity().uid !== 0 || !hasSystemd() || !exists(`/sys/class/net/${options.device}`)) return undefined;
  return askReader('keepalived', '/etc/keepalived/keepalived.conf', formatKeepalivedConfiguration(options));
}

/** PgBouncer cannot test a file without starting. */
export function findPgbouncerProblem({ databases }: LoadBalancerRegion): string | undefined {
  return databases.includes('pgbouncer')
    ? 'PgBouncer cannot serve the database pgbouncer, because its own console has that name'
    : undefined;
}

function askReader(reader: 'haproxy' | 'keepalived', path: string, text: string): Promise<string | undefined> {
  return findFileRefusal([{ reader, path, text }], createSpawnExec());
}
