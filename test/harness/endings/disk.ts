// Gives a node a small disk for its WAL, fills it and frees it.
import type { Stage } from '../region/stage.ts';

const wal = '/var/lib/postgresql/15/main/pg_wal';
const place = '/srv/wal';
const filler = `${place}/filler`;

/**
 * `retained`: 16 MB, so that the primary soon removes WAL that a stopped standby needs; 160 MB, so that it does not.
 */
export async function limitWal(
  sql: (text: string) => Promise<unknown>,
  retained: '16MB' | '160MB' = '16MB',
): Promise<void> {
  await sql(`alter system set wal_keep_size = '${retained}'`);
  await sql("alter system set max_wal_size = '64MB'");
  await sql("alter system set min_wal_size = '32MB'");
  await sql('select pg_reload_conf()');
}

/** Moves the WAL of a stopped node to a separate disk. */
export async function smallDisk(stage: Stage, node: string): Promise<void> {
  const script = `mountpoint -q ${place} && exit 0
mkdir -p ${place}; mount -t tmpfs -o size=400m tmpfs ${place}
cp -a ${wal} ${place}/pg_wal; rm -rf ${wal}; ln -s ${place}/pg_wal ${wal}; chown -h postgres: ${wal}`;
  await stage.must(node, ['sh', '-euc', script]);
}

/** Writes a file until no space is free. */
export async function fillDisk(stage: Stage, node: string): Promise<void> {
  await stage.on(node, ['sh', '-c', `cat /dev/zero >${filler} 2>/dev/null; df ${place}`]);
}

export async function freeDisk(stage: Stage, node: string): Promise<void> {
  await stage.must(node, ['rm', '-f', filler]);
  await stage.on(node, ['sh', '-c', 'rm -f /var/lib/postgresql/tmp/PGSQL.lock']);
  await stage.on(node, ['crm_resource', '--cleanup', '--resource=postgresql-clone']);
}
