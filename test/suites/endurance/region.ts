// The region that ages: built once, with the defaults of a new region, an archive, backups and monitoring.
import { join } from 'node:path';
import { createFolder, type Folder } from '../../harness/bootstrap/folder.ts';
import type { MajorVersion } from '../../harness/postgres/installations.ts';
import { installVersion } from '../../harness/postgres/node-installation.ts';
import type { Disks } from '../../harness/region/disks.ts';
import { findDebianPaths, type Stage } from '../../harness/region/stage.ts';

export type Shape = Readonly<{ mode: 'sync' | 'async'; from: MajorVersion; to: MajorVersion }>;

/** `stage` has the paths of `version`, and the region file of `folder`. */
export type Region = Readonly<{ stage: Stage; folder: Folder; shape: Shape; version: MajorVersion }>;

export const databases = ['vmdb_production', 'wiki', 'ledger'] as const;

const clients = '10.77.0.0/24';

/** From PostgreSQL 17 on, a logical slot can survive a failover. */
export const synchronisesSlots = ({ from }: Shape): boolean => from >= 17;

export const locateCa = ({ folder }: Region): string => join(folder.path, 'dc1-tls/ca.crt');

/** The roles of the file. Each has the owner's password. */
export function listRoles(...more: readonly string[]): readonly object[] {
  const password = { file: 'cloudforms.password' };
  return [{ name: 'subscriber', password, replication: true }, ...more.map((name) => ({ name, password }))];
}

function listKeys(shape: Shape): Readonly<Record<string, unknown>> {
  return {
    // The nodes and the workload share this machine.
    'cluster.token': 8000,
    tls: undefined,
    monitoring: { allow: [clients] },
    backup: { from: 'standby' },
    'agent.parameters.socketdir': '/var/run/postgresql',
    'postgres.version': shape.from,
    'postgres.archive': { directory: '/srv/wal', mount: { from: '/dev/archive', type: 'ext4' } },
    'postgres.replication.mode': shape.mode === 'async' ? 'async' : undefined,
    'postgres.replication.max_lag': shape.mode === 'async' ? 'none' : undefined,
    'postgres.replication.logical_slots': synchronisesSlots(shape) ? 'synchronised' : undefined,
    'postgres.settings': { wal_level: 'logical', max_prepared_transactions: 10 },
    'postgres.roles': listRoles(),
    'postgres.databases': databases.slice(1).map((name) => ({ name, owner: 'cloudforms' })),
    'postgres.access': [{ database: databases, role: ['cloudforms', 'subscriber'], address: clients }],
  };
}

export function withVersion(region: Omit<Region, 'version'>, version: MajorVersion): Region {
  const { stage, folder } = region;
  const paths = findDebianPaths(version);
  return { ...region, version, stage: { ...stage, paths, region: { ...stage.region, path: folder.file } } };
}

export async function buildRegion(stage: Stage, shape: Shape, { make, install }: Disks): Promise<Region> {
  const disk = await make({ name: 'archive', size: '30G', filesystem: [] });
  for (const node of stage.nodes) await install(node, disk, 'archive');
  for (const version of [shape.from, shape.to]) await installVersion(stage, version);
  const folder = createFolder(stage, 'administrator');
  folder.set(listKeys(shape));
  await folder.expectExit(0, 'bootstrap region.yaml');
  return withVersion({ stage, folder, shape }, shape.from);
}
